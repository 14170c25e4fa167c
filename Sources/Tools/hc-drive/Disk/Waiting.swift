import ToolKit

/// Says whose turn the command waits for.
enum Waiting {
  static func forStore() { Messages.note("waiting for another hc-drive that writes to this store") }
  static func forFolder() { Messages.note("waiting for another hc-drive that writes into the same folder") }
  static func forDrive() { Messages.note("waiting for the node or another hc-drive that fetches the same drive") }
}
