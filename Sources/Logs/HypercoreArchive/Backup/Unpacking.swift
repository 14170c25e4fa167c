internal import Corestore
internal import Glibc
internal import SystemPackage

/// Writes the files of a backup to a folder, readable only by their owner.
struct Unpacking {
  let reader: BackupReader
  let folder: String
  let withSecrets: Bool

  func run() throws {
    let folders =
      (withSecrets ? [SecretDirectory.name] : []) + (reader.manifest.largeFiles.isEmpty ? [] : [FileFolder.name])
      + (reader.manifest.programs.isEmpty ? [] : [BackupManifest.programFolder])
    for name in folders where mkdir(folder + "/" + name, 0o700) != 0 {
      throw BackupError.system(path: folder, operation: "write into", code: errno)
    }
    var current: (name: String, descriptor: Int32)?
    defer { if let current { close(current.descriptor) } }
    try reader.read { file, bytes in
      if file.isSecret, !withSecrets { return }
      let path = folder + "/" + file.name
      if current?.name != file.name {
        if let current { close(current.descriptor) }
        current = nil
        let mode: mode_t = file.program != nil ? 0o700 : file.contentHash == nil ? 0o600 : 0o400
        let descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode)
        guard descriptor >= 0 else { throw BackupError.system(path: path, operation: "write", code: errno) }
        current = (file.name, descriptor)
      }
      guard let descriptor = current?.descriptor else { return }
      do { try FileDescriptor(rawValue: descriptor).writeAll(bytes) } catch {
        throw BackupError.system(path: path, operation: "write", code: error.systemCode)
      }
    }
  }
}
