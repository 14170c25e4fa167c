import ToolKit

/// Says whose turn the command waits for.
enum Waiting {
  static func forStore() { Messages.note("waiting for another hc-drive process to finish writing to this store") }
  static func forFolder() {
    Messages.note("waiting for another hc-drive process to finish writing into the same folder")
  }
  static func forDrive() {
    Messages.note("waiting, because the node or another hc-drive process is fetching the same drive")
  }
}
