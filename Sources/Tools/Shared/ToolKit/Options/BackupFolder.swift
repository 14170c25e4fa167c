import ArgumentParser

/// The folder of a backup repository on the command line.
package enum BackupFolder {
  /// Refuses `HOST:PATH` and URLs, which would become local folders of that name.
  @Sendable package static func parse(_ text: String) throws -> String {
    guard text.isEmpty || text.prefix(while: { $0 != "/" }).contains(":") else { return text }
    throw ValidationError("expected a folder on this machine; use rsync or rclone to copy the backup elsewhere")
  }
}
