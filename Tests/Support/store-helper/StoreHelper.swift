import Corestore
import Glibc
import Hypercore

/// A process for tests that need several on one store.
@main
enum StoreHelper {
  /// Other writers may hold the lock for long on a busy machine.
  private static var patient: StoreOptions { StoreOptions(busyTimeoutMilliseconds: 120_000) }

  static func main() {
    let words = CommandLine.arguments
    do {
      switch words[1] {
      case "append": try append(words[2], log: words[3], count: Int(words[4])!, batch: Int(words[5])!)
      case "pair": try pair(words[2], count: Int(words[3])!)
      case "wait": try wait(words[2], log: words[3], length: UInt64(words[4])!)
      case "hold": try hold(words[2])
      case "open": try open(words[2], readOnly: words[3] == "read", user: UInt32(words[4])!)
      case "lengths": try lengths(words[2], user: UInt32(words[3])!)
      default: fatalError("unknown verb \(words[1])")
      }
    } catch let error as StoreError {
      print("error \(error.category): \(error)")
      exit(1)
    } catch {
      print("error: \(error)")
      exit(2)
    }
  }

  /// Appends numbered blocks, and prints each number once it is on disk.
  static func append(_ directory: String, log name: String, count: Int, batch: Int) throws {
    let store = try Corestore(directory: directory, options: patient)
    let log = try store.get(name: name)
    var next = 0
    while count == 0 || next < count {
      let blocks = (next..<next + batch).map { Array("\(getpid()) \($0)".utf8) }
      try log.append(blocks)
      next += batch
      print("\(next)")
    }
  }

  /// Appends the same block to two logs, whose lengths must be equal whenever it looks.
  static func pair(_ directory: String, count: Int) throws {
    let store = try Corestore(directory: directory, options: patient)
    let (a, b) = (try store.get(name: "a"), try store.get(name: "b"))
    for next in 0..<(count == 0 ? .max : count) {
      try store.write {
        guard a.length == b.length else { fatalError("half of a transaction shows") }
        let block = Array("\(getpid()) \(next)".utf8)
        try a.append([block])
        try b.append([block])
      }
      print("\(next + 1)")
    }
  }

  /// Waits until a log has a length, woken by the writing process; prints how often it was woken.
  static func wait(_ directory: String, log name: String, length: UInt64) throws {
    let store = try Corestore(directory: directory, options: patient)
    let log = try store.get(name: name)
    let watcher = StoreWatcher(directory: directory)
    var wakes = 0
    print("ready")
    repeat {
      // The watcher's own wait also looks at the files once a second, which would hide a missing notification.
      var item = pollfd(fd: watcher.fileDescriptor, events: Int16(POLLIN), revents: 0)
      guard poll(&item, 1, 100_000) > 0, watcher.wait(timeoutMilliseconds: 0) else { fatalError("not woken") }
      wakes += 1
    } while log.length < length
    print("woken \(wakes)")
  }

  /// Holds the write lock until its input ends.
  static func hold(_ directory: String) throws {
    let store = try Corestore(directory: directory, options: patient)
    try store.write {
      print("locked")
      while readLine() != nil {}
    }
  }

  private static func become(_ user: UInt32) {
    guard user == 0 || setgid(user) == 0 && setuid(user) == 0 else { fatalError("cannot become user \(user)") }
  }

  /// Reads a log as another user, once for each line that comes in.
  static func lengths(_ directory: String, user: UInt32) throws {
    become(user)
    let store = try Corestore(directory: directory, options: StoreOptions(isReadOnly: true))
    let log = try store.get(name: "log")
    while readLine() != nil {
      let length = try store.read {
        for index in 0..<log.length { _ = try log.block(at: index) }
        return log.length
      }
      print("length \(length)")
    }
  }

  /// Opens a store as another user and reads or writes it.
  static func open(_ directory: String, readOnly: Bool, user: UInt32) throws {
    become(user)
    let store = try Corestore(directory: directory, options: StoreOptions(isReadOnly: readOnly))
    let log = try store.get(name: "log")
    if !readOnly { try log.append([[1]]) }
    print("length \(log.length)")
  }

  /// A line on standard output, at once.
  static func print(_ text: String) {
    let line = Array((text + "\n").utf8)
    guard write(STDOUT_FILENO, line, line.count) == line.count else { exit(0) }
  }
}
