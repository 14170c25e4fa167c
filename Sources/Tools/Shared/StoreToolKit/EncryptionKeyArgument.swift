public import ArgumentParser
public import ByteCoding
public import ToolKit

/// The file with the key of an encrypted base, on the command line.
///
/// All copies of the options share one instance, so that the file is read once: it may be a pipe.
public final class EncryptionKeyArgument: ExpressibleByArgument {
  private let path: String
  private var known: Fixed32?

  public init(argument: String) { path = argument }

  /// The key.
  ///
  /// - Throws: what ``EncryptionKeyFile/read(_:)`` throws.
  public func key() throws(ToolError) -> Fixed32 {
    if let known { return known }
    let key = try EncryptionKeyFile.read(path)
    known = key
    return key
  }
}
