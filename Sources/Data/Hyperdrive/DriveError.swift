/// Why a drive could not be read or written.
public enum DriveError: Error, Equatable, Sendable {
  /// A name leads out of the drive with `..`.
  case aboveRoot(String)
  /// The root, or a folder's name, was given for a file.
  case notAFile
  /// A link leads to more than 16 others, or to itself.
  case tooManyLinks(DrivePath)
  /// The value of an entry is not valid, or names content that is not there.
  case damagedEntry(DrivePath, reason: String)
  /// The list of a file's pieces is not valid.
  case damagedBlockMap(reason: String)
  /// Nothing says which log holds the contents.
  case noContentKey
  /// The drive cannot be written here.
  case notWritable
  /// Another program wrote contents meanwhile.
  case contentsChanged
  /// A drive cannot become longer by cutting it.
  case notATruncation(to: UInt64, version: UInt64)
  /// The length lies within changes that were made together.
  case notAVersion(UInt64)
  /// No peer has sent anything of the drive yet.
  case nothingKnown
  /// Blocks of a file are not stored here.
  case contentMissing(DrivePath)
}

extension DriveError: CustomStringConvertible {
  /// The error as one line of text for people.
  public var description: String {
    switch self {
    case .aboveRoot(let name): "\(name) leads out of the drive"
    case .notAFile: "/ is a folder, not a file"
    case .tooManyLinks(let path): "the link \(path) leads to too many others, or to itself"
    case .damagedEntry(let path, let reason): "the entry \(path) of the drive is damaged: \(reason)"
    case .damagedBlockMap(let reason): "the list of a file's pieces is damaged: \(reason)"
    case .noContentKey: "the drive does not say which log holds its contents"
    case .notWritable: "the drive cannot be written here: this store does not have its key pair"
    case .contentsChanged: "another program wrote to the drive at the same time"
    case .notAVersion(let length): "\(length) is not a version: it lies within changes that were made together"
    case .nothingKnown: "no peer has sent anything of the drive yet"
    case .contentMissing(let path): "blocks of \(path) are not stored here"
    case .notATruncation(let version, let current):
      "the drive has version \(current), so it cannot be cut to \(version)"
    }
  }
}
