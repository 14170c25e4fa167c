import ByteCoding
package import Corestore
package import Hypercore

/// Names each file once, when a server finds that it no longer has its blocks.
package struct LostFileReport {
  private var told: Set<String> = []

  package init() {}

  package mutating func newProblems(of log: Hypercore, in store: Corestore) -> [String] {
    ((try? store.lostFiles(of: log.key)) ?? []).compactMap(\.problem).filter { told.insert($0).inserted }
  }
}
