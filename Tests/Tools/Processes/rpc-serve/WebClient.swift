import JSON
import TestSupport
import Transport

/// A connection to an HTTP server, without any library: what is sent and received is what a test says.
final class WebClient {
  struct Answer {
    var status: Int
    /// The header, one field a line, with names in lower case.
    var fields: [String: String]
    var body: [UInt8]

    var text: String { String(decoding: body, as: UTF8.self) }
    var json: JSON { (try? JSON(parsing: body)) ?? .null }
  }

  private let socket: PeerSocket
  private var received: [UInt8] = []
  private(set) var hasEnded = false

  init(_ address: TransportAddress) throws { socket = try PeerSocket(address) }

  func write(_ text: String) { socket.write(Array(text.utf8)) }

  /// Sends a request and returns the answer.
  func send(_ method: String, _ target: String, _ fields: [String: String] = [:], _ body: String = "") throws -> Answer
  {
    let all = ["Host": "localhost", "Content-Length": "\(body.utf8.count)"].merging(fields) { $1 }
    write("\(method) \(target) HTTP/1.1\r\n" + all.map { "\($0): \($1)\r\n" }.joined() + "\r\n" + body)
    return try answer(hasBody: method != "HEAD")
  }

  /// Reads the next answer.
  func answer(hasBody: Bool = true) throws -> Answer {
    var answer = try head()
    guard hasBody, let length = answer.fields["content-length"].flatMap({ Int($0) }) else { return answer }
    answer.body = try take(length)
    return answer
  }

  /// Reads the head of an answer whose body grows.
  func head() throws -> Answer {
    let text = try read(until: "\r\n\r\n")
    let lines = text.split(separator: "\r\n").map(String.init)
    let words = lines.first?.split(separator: " ") ?? []
    guard words.count > 1, words[0].hasPrefix("HTTP/1."), let status = Int(words[1]) else {
      throw CommandError("no answer: \(text)")
    }
    var fields: [String: String] = [:]
    for line in lines.dropFirst() {
      let parts = line.split(separator: ":", maxSplits: 1).map(String.init)
      fields[parts[0].lowercased()] = parts.count > 1 ? String(parts[1].drop { $0 == " " }) : ""
    }
    return Answer(status: status, fields: fields, body: [])
  }

  /// Reads up to a text and returns everything with it.
  func read(until end: String) throws -> String {
    let mark = Array(end.utf8)
    var start = 0
    while true {
      if let found = received.indices.dropFirst(start).first(where: { received[$0...].starts(with: mark) }) {
        return String(decoding: try take(found + mark.count), as: UTF8.self)
      }
      start = max(0, received.count - mark.count)
      try receive()
    }
  }

  private func take(_ count: Int) throws -> [UInt8] {
    while received.count < count { try receive() }
    defer { received.removeFirst(count) }
    return Array(received.prefix(count))
  }

  private func receive() throws {
    guard let bytes = socket.read() else { throw CommandError("no answer in time; so far: \(received.count) bytes") }
    guard !bytes.isEmpty else {
      hasEnded = true
      throw CommandError("the server closed: \(String(decoding: received, as: UTF8.self))")
    }
    received += bytes
  }

  func waitForEnd() -> Bool { socket.waitForEnd() }
}

extension Server {
  /// The address of the HTTP server.
  func web() throws -> TransportAddress {
    let lines = String(decoding: process.errors, as: UTF8.self).split(separator: "\n")
    let address = lines.first { $0.hasPrefix("listening http://") }?.dropFirst(17)
    guard let address, let found = TransportAddress(String(address)) else { throw CommandError("no HTTP: \(lines)") }
    return found
  }

  func get(_ target: String, _ fields: [String: String] = [:]) throws -> WebClient.Answer {
    try WebClient(web()).send("GET", target, fields)
  }
}
