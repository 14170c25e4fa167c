import ArgumentParser
import Glibc
import NodeToolKit
import RegistryNode
import ToolKit

/// The process of a node that `start` has started, or has found running.
struct BackgroundNode {
  let process: Int32
  /// Nil if the node writes elsewhere.
  let logPath: String?
  private(set) var isReady = false
  /// As the node prints them after `listening`.
  private(set) var addresses: [String] = []
  /// Why a node with an empty store cannot form its cluster yet.
  private(set) var clusterWait: String?
  /// The log, and where the output of this start begins. Nil unless the node is a child of this process.
  private var output: (descriptor: Int32, offset: Int)?

  private static let readyDescriptor: Int32 = 3

  init(running process: Int32, directory: String, serverKey: String) {
    let (log, live) = (NodeLog(directory: directory), LiveStatus.ask(directory: directory).status)
    (self.process, logPath) = (process, log.isOutput(of: process) ? log.path : nil)
    (isReady, clusterWait) = (live != nil, live == nil ? "see the node's log file for the reason" : nil)
    addresses =
      (live?.listening ?? []).map { "\(serverKey)@\($0)" } + [live?.http, live?.https?.url].compactMap(\.self)
  }

  /// Returns when the node serves, or waits for its cluster, or the time is over.
  ///
  /// - Parameter awaitsDHT: whether the node serves only once the DHT knows it.
  init(starting arguments: [String], directory: String, awaitsDHT: Bool, _ patience: inout WaitDeadline) throws {
    let log = NodeLog(directory: directory)
    let descriptor = try log.open()
    log.rotate(descriptor)
    guard let pipe = Pipe() else { throw ToolError.system("cannot make a pipe", errno) }
    defer { close(pipe.readEnd) }
    (logPath, output) = (log.path, (descriptor, lseek(descriptor, 0, SEEK_END)))
    process = try DetachedProcess.start(
      System.sibling(arguments[0]) ?? arguments[0], arguments + ["--ready-fd", "\(Self.readyDescriptor)"],
      output: descriptor, passing: pipe.writeEnd, as: Self.readyDescriptor)
    close(pipe.writeEnd)
    _ = fcntl(pipe.readEnd, F_SETFL, O_NONBLOCK)

    var (signal, lines) = ([UInt8](), [String]())
    repeat {
      _ = Pipe.read(pipe.readEnd, into: &signal)
      try requireRunning()
      lines = self.lines()
      addresses = lines.filter { $0.hasPrefix("listening ") }.map { String($0.dropFirst(10)) }
      // A node that the DHT does not know can still serve at another address.
      let hasOtherWay = addresses.contains { $0.contains("@") } && lines.contains { $0.contains(": error: ") }
      let isFound = addresses.contains { !$0.contains(":") } || hasOtherWay
      isReady = !signal.isEmpty && (!awaitsDHT || isFound)
      clusterWait = lines.lazy.compactMap { Self.text(after: "waiting for the cluster: ", in: $0) }.first
    } while !isReady && clusterWait == nil && patience.wait()
    for line in lines {
      if let text = Self.text(after: ": warning: ", in: line) ?? Self.text(after: ": error: ", in: line) {
        Messages.warning(text)
      }
    }
  }

  /// If the node has ended, prints what it has said, and ends with its status.
  func requireRunning() throws {
    var status = Int32()
    guard output == nil ? kill(process, 0) != 0 && errno == ESRCH : waitpid(process, &status, WNOHANG) == process else {
      return
    }
    guard status & 0x7f == 0, status >> 8 != 0 else {
      throw ToolError(
        .temporary, "the node's process has ended" + (status & 0x7f == 0 ? "" : " by signal \(status & 0x7f)"),
        hints: logHint)
    }
    let lines = lines()
    let first = lines.firstIndex { $0.contains(": error: ") } ?? 0
    for line in lines[first...] {
      if let text = Self.text(after: ": hint: ", in: line) {
        Messages.hint(text)
      } else {
        Messages.error(Self.text(after: ": error: ", in: line) ?? line)
      }
    }
    throw ExitCode(status >> 8)
  }

  func timeout(_ what: String, _ hints: [String]) -> ToolError {
    ToolError(.temporary, "the node is running, but has not \(what)", hints: hints + logHint)
  }

  private var logHint: [String] { logPath.map { ["see the node's log file \($0)"] } ?? [] }

  /// The complete lines that the node has written.
  private func lines() -> [String] {
    guard let output else { return [] }
    return NodeLog.bytes(of: output.descriptor, from: output.offset).split(
      separator: 10, omittingEmptySubsequences: false
    )
    .dropLast().map { String(decoding: $0, as: UTF8.self) }
  }

  private static func text(after label: String, in line: String) -> String? {
    line.firstRange(of: label).map { String(line[$0.upperBound...]) }
  }
}
