import Basics
import Corestore
import Glibc
package import JSON

/// What takes the space of a store, in bytes.
package struct StoreSpace: Sendable {
  /// The folder in which the hub keeps files until their commit.
  package static let uploadsFolder = "uploads"

  package let database: UInt64
  /// The large files, of all drives.
  package let files: UInt64
  package let uploads: UInt64
  /// The most that emptying the trash frees of the database and the files; nil unless a running node tells.
  package var trash: UInt64?
  /// The part of the database that a compaction frees; nil unless it was measured.
  package var history: HistorySize?

  /// Looks at each large file.
  package init(of directory: String, trash: UInt64? = nil) {
    func taken(by name: String, withShared: Bool) -> UInt64 {
      (Folder.names(in: "\(directory)/\(name)") ?? []).reduce(0) { sum, file in
        var status = stat()
        let counts = lstat("\(directory)/\(name)/\(file)", &status) == 0 && (withShared || status.st_nlink == 1)
        return sum + (counts ? UInt64(clamping: status.st_blocks) * 512 : 0)
      }
    }
    database = ["", "-wal"].reduce(0) { $0 + Room.taken(by: "\(directory)/\(SQLiteStorage.fileName)\($1)") }
    // After its commit, an upload is for some time a second link to a large file.
    (files, uploads) = (taken(by: FileFolder.name, withShared: true), taken(by: Self.uploadsFolder, withShared: false))
    self.trash = trash
  }

  package var json: JSON {
    func number(_ count: UInt64?) -> JSON { count.map { .integer(Int64(clamping: $0)) } ?? .null }
    return [
      "database": number(database), "files": number(files), "uploads": number(uploads), "trash": number(trash),
      "history": number(history?.blocks), "historyHashes": number(history?.hashes),
    ]
  }

  package var text: String {
    let parts = [(database, "the database"), (files, "large files"), (uploads, "unfinished uploads")]
    return parts.filter { $0.0 > 0 }.map { "\(sizeText($0)) in \($1)" }.joined(separator: ", ")
      + Self.ending(trash: trash)
  }

  /// What follows a message about space if the trash takes some.
  package static func ending(trash: UInt64?) -> String { advice(trash: trash).map { "; " + $0 } ?? "" }

  package static func advice(trash: UInt64?) -> String? {
    guard let trash, trash > 0 else { return nil }
    return "the trash uses up to \(sizeText(trash)); `hc-drive trash --empty` deletes its contents permanently"
  }
}
