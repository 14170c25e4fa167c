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
    case .aboveRoot(let name): "the path \(name) points outside the drive"
    case .notAFile: "/ is a folder, not a file"
    case .tooManyLinks(let path): "the symbolic link \(path) forms a loop, or a chain of too many links"
    case .damagedEntry(let path, let reason): "the file \(path) in the drive is damaged: \(reason)"
    case .damagedBlockMap(let reason): "the list of a file's blocks is damaged: \(reason)"
    case .noContentKey: "the drive does not record which log holds the contents of its files"
    case .notWritable: "the drive cannot be written here: this store does not have its key pair"
    case .contentsChanged: "another process wrote to the drive at the same time"
    case .notAVersion(let length):
      "the drive has no version \(length), because that number falls in the "
        + "middle of a group of changes that were written together"
    case .nothingKnown: "no peer has sent any data of the drive yet"
    case .contentMissing(let path): "some blocks of the file \(path) are not in this store"
    case .notATruncation(let version, let current):
      "cannot truncate the drive to version \(version), because it is only at version \(current)"
    }
  }
}
