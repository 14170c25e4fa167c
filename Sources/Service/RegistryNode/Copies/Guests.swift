import ByteCoding
import Corestore
import Hypercore
import Hyperdrive
import Registry

/// What a node holds for a while, whatever its limit: versions that it passes on for their publishers, and blocks that
/// it fetches for readers.
struct Guests {
  private static let holdMilliseconds: UInt64 = 10_000
  private static let loanCount = 8

  private(set) var holds: [VersionID: (drive: Fixed32, endTime: UInt64)] = [:]
  /// By the connection of the reader.
  private var loans: [Fixed32: Loan] = [:]
  /// The logs of the drives of holds.
  private var offered: [Fixed32: [Hypercore]] = [:]

  var hasLoans: Bool { !loans.isEmpty }
  var nextDeadline: UInt64? { (holds.values.map(\.endTime) + loans.values.map(\.nextDeadline)).min() }
  var lentDrives: [Drive] { loans.sorted { $0.key < $1.key }.map(\.value.drive) }

  /// The blocks of contents that readers wait for; nil when none reads the drive.
  func lentBlocks(of drive: Fixed32) -> [Range<UInt64>]? {
    let requests = loans.values.map(\.request).filter { $0.drive == drive }
    return requests.isEmpty ? nil : requests.flatMap(\.blocks)
  }

  /// - Returns: whether the hold is new.
  mutating func hold(_ id: VersionID, of drive: Fixed32, at now: UInt64) -> Bool {
    holds.updateValue((drive, now + Self.holdMilliseconds), forKey: id) == nil
  }

  /// The version has its copies. Its logs stay in use for a moment, for the next commit and for the other nodes.
  mutating func release(_ id: VersionID, at now: UInt64) {
    if let hold = holds[id] { holds[id]?.endTime = min(hold.endTime, now + Self.holdMilliseconds / 10) }
  }

  /// The answer to a reader that asks again.
  func answer(_ request: LoanRequest?, of reader: Fixed32, at now: UInt64) -> LoanRequest.Answer? {
    guard let loan = loans[reader], loan.request == request else { return nil }
    loan.renew(at: now)
    return loan.answer
  }

  /// Does nothing while too many others have a loan. The reader asks again.
  ///
  /// - Returns: whether the reader has its loan.
  mutating func lend(
    _ request: LoanRequest, to reader: Fixed32, in store: Corestore, isWhole: Bool, at now: UInt64
  ) throws -> Bool {
    guard loans.count < Self.loanCount, !store.isWrittenByOthers else { return false }
    loans[reader] = try Loan(request, in: store, isWhole: isWhole, at: now)
    return true
  }

  /// - Returns: the drive of the loan.
  mutating func endLoan(of reader: Fixed32) -> Fixed32? { loans.removeValue(forKey: reader)?.request.drive }

  /// - Parameter isDeleted: whether a drive has only versions in the trash, and so must not be offered any more.
  /// - Returns: the drives of those that have ended.
  mutating func expire(at now: UInt64, isDeleted: (Fixed32) -> Bool) -> [Fixed32] {
    for (id, hold) in holds where isDeleted(hold.drive) { holds[id]?.endTime = now }
    let ended =
      holds.values.filter { $0.endTime <= now }.map(\.drive)
      + loans.values.filter { $0.endTime <= now }.map(\.request.drive)
    (holds, loans) = (holds.filter { $0.value.endTime > now }, loans.filter { $0.value.endTime > now })
    return ended
  }

  /// Asks for what readers wait for, and offers what publishers have brought.
  mutating func step(_ logs: DriveLogs, in store: Corestore, at now: UInt64) throws {
    for (_, loan) in loans.sorted(by: { $0.key < $1.key }) { try loan.step(logs, at: now) }
    let drives = Set(holds.values.map(\.drive))
    offered = offered.filter { drives.contains($0.key) }
    for key in drives.sorted(by: <) {
      if offered[key]?.count != 2, case let drive = try Drive(key: key, in: store) {
        offered[key] = try [drive.log] + (drive.log.has(0) ? [drive.contents()] : [])
      }
      for log in offered[key] ?? [] { logs.want(log, of: key, blocks: nil) }
    }
  }
}
