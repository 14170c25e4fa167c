import ByteCoding
import HypercoreCrypto
import NIOCore
import NIOPosix
import Protomux
import Testing

@testable import Transport

@Suite(.timeLimit(.minutes(5))) struct KeepAliveTests {
  @Test func keepAlivesOfAllConnectionsShareOneWakeUpASecond() {
    let times = (0..<64 as Range<UInt64>).map { TransportSettings().keepAliveTime(after: $0 * 78) }
    #expect(Set(times) == [5_000, 6_000, 7_000, 8_000, 9_000])
  }

  /// A link and a session whose peer never says anything. The connection asks for the deadline at each wake-up.
  private final class Witness: ConnectionLink, ConnectionSession {
    var (hasEnded, lateWrites, questions) = (false, 0, 0)

    func write(_ bytes: ByteBuffer, taken: @escaping (Result<Void, any Error>) -> Void) {
      if hasEnded { lateWrites += 1 }
      taken(.success(()))
    }

    var nextDeadline: UInt64? {
      questions += 1
      return nil
    }

    func end() { hasEnded = true }
    func setReading(_ isReading: Bool) {}
    func close() {}
    func handle(_ event: MuxEvent, on connection: Connection) {}
    func closed(_ reason: TransportError) {}
  }

  @Test func keepAlivesAndTheirTimerEndWithTheOutput() async throws {
    var generator = SystemRandomNumberGenerator()
    var ends = [StreamRole.initiator, .responder].map { SecureStream(role: $0, keyPair: .random(), using: &generator) }
    for side in [0, 1] {
      let bytes = ends[side].takeOutput()
      ends[1 - side].receive(bytes)
      _ = try ends[1 - side].next()
    }
    let (loop, stream) = (TransportLoop(), ends[0])
    let (lateWrites, questions) = await withCheckedContinuation { (done: CheckedContinuation<(Int, Int), Never>) in
      loop.execute {
        var settings = TransportSettings()
        settings.keepAliveMilliseconds = 5
        let witness = Witness()
        let connection = Connection(
          link: witness, on: loop.group.any(), address: .dht, stream: stream, settings: settings,
          budget: ConnectionBudget(), makeSession: { _, _ in witness },
          onEnd: { _, _ in done.resume(returning: (witness.lateWrites, witness.questions)) })
        connection.start()
        connection.closeGracefully()
      }
    }
    #expect(lateWrites == 0 && (1..<20).contains(questions))
    await loop.shutdown()
  }
}
