import HypercoreCrypto
import JSON
import ProtomuxRPC
import ToolKit
import Transport
import TransportToolKit

/// Contacts all servers at the same time, and reports the results in the order of the list.
///
/// It calls a method with an empty name. Every server answers that, usually with "unknown method". The answer shows
/// that the connection works in both directions, that both sides have proved their keys, and that the server accepts
/// the RPC channel.
struct PingCommand {
  let settings: CallSettings
  let options: OutputOptions

  private struct Report: Sendable {
    var index: Int
    var connectMicroseconds: UInt64 = 0
    var roundTripMicroseconds: UInt64 = 0
    /// Where a server is that was found by its key.
    var foundAddress: TransportAddress?
    var failure: String?
    var hint: String?
    var status = ExitStatus.success
  }

  func run() throws -> ExitStatus {
    let loop = try TransportLoop.main
    let mailbox = Mailbox<Report>()
    for (index, server) in settings.servers.enumerated() {
      let settings = settings
      Task.detached { mailbox.post(await Self.ping(server, index, settings, on: loop)) }
    }
    var reports: [Report?] = settings.servers.map { _ in nil }
    // Looking up a host name has no timeout of its own.
    let deadline = SystemClock.monotonic.milliseconds + settings.timeoutMilliseconds * 2 + 250
    while reports.contains(where: { $0 == nil }) {
      let arrived = mailbox.take(until: deadline)
      if arrived.isEmpty { break }
      for report in arrived { reports[report.index] = report }
    }
    let output = Output.standard()
    var status = ExitStatus.success
    for (index, report) in reports.enumerated() {
      let report = report ?? Report(index: index, failure: "no answer in time", status: .temporary)
      status = .worse(status, report.status)
      try tell(report, output)
    }
    try output.flush()
    return status
  }

  private static func ping(
    _ server: ServerArgument, _ index: Int, _ settings: CallSettings, on loop: TransportLoop
  ) async -> Report {
    var report = Report(index: index)
    var transport = TransportSettings()
    transport.connectTimeoutMilliseconds = settings.timeoutMilliseconds
    transport.handshakeTimeoutMilliseconds = settings.timeoutMilliseconds
    let begin = SystemClock.monotonic.microseconds
    do {
      let client = try await RPCClient.connect(
        on: loop, to: server.peer, keyPair: settings.identity, settings: transport, channel: settings.channel)
      let connected = SystemClock.monotonic.microseconds
      if server.address == .dht { report.foundAddress = client.serverAddress }
      report.connectMicroseconds = connected - begin
      do throws(RPCError) {
        _ = try await client.call("", [], timeoutMilliseconds: settings.timeoutMilliseconds)
      } catch {
        switch error.code {
        case _ where error == .rejected:
          (report.failure, report.status) = (error.message, .temporary)
          report.hint = ChannelOptions.hint(offers: client.offersAfterRejection ?? [])
        case .timeoutExceeded, .channelClosed, .channelDestroyed:
          report.failure = error.code == .timeoutExceeded ? "no answer in time" : "the server closed the RPC channel"
          report.status = .temporary
        default: break
        }
      }
      report.roundTripMicroseconds = SystemClock.monotonic.microseconds - connected
      client.close()
    } catch {
      report.failure = "\(error)"
      report.hint = error.dhtFailure?.nextStep
      report.status = error.isIntegrityFailure ? .integrity : .temporary
    }
    return report
  }

  private func tell(_ report: Report, _ output: Output) throws(ToolError) {
    let server = settings.servers[report.index]
    if options.json {
      var object = JSONObject()
      object["ok"] = .bool(report.failure == nil)
      object["key"] = .string(options.text(server.key))
      let address = report.foundAddress ?? server.address
      if address != .dht { object["address"] = .string("\(address)") }
      if let path = report.foundAddress?.path { object["path"] = .string(path.rawValue) }
      if let failure = report.failure {
        object["error"] = .string(failure)
      } else {
        object["connectMilliseconds"] = .double(Double(report.connectMicroseconds) / 1000)
        object["roundTripMilliseconds"] = .double(Double(report.roundTripMicroseconds) / 1000)
      }
      try output.line(.object(object))
    } else if let failure = report.failure {
      Messages.error(failure.contains(server.place) ? failure : "\(server.place): \(failure)")
      if let hint = report.hint { Messages.hint(hint) }
    } else {
      let path = report.foundAddress.map { ", path: \($0.path.rawValue), to \($0)" } ?? ""
      try output.line(
        "\(server.place): connected in \(text(report.connectMicroseconds)), "
          + "round trip \(text(report.roundTripMicroseconds))\(path)")
    }
  }

  private func text(_ microseconds: UInt64) -> String {
    let tenths = (microseconds + 50) / 100
    return "\(tenths / 10).\(tenths % 10) ms"
  }
}
