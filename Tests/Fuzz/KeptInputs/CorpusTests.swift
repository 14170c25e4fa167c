import CompactEncoding
import FuzzTargets
import Glibc
import TestSupport
import Testing

/// Every input that is kept, through the decoder it was kept for: the corpus of the fuzzers, and inputs that once broke
/// a decoder. No fuzzer is needed for that.
@Suite struct CorpusTests {
  /// Where the inputs are kept.
  private static let folder = checkout + "/Tests/Fuzz"

  private static let names = FuzzTarget.all.map(\.name)

  @Test(arguments: names) func keptInputsNeverCrash(name: String) throws {
    let target = try #require(FuzzTarget.named(name))
    var accepted = 0
    let path = "\(Self.folder)/Corpus/\(name).base64"
    let lines = try readFile(path).split(separator: 10, omittingEmptySubsequences: false).dropLast()
    for (index, line) in lines.enumerated() {
      let input = try #require(Base64.decode(String(decoding: line, as: UTF8.self)))
      do {
        if try target.run(input) == .accepted { accepted += 1 }
      } catch {
        Issue.record("\(path):\(index + 1): \(error)")
      }
    }
    #expect(accepted > 0, "no input of \(name) is accepted: the target tries nothing")
  }

  @Test(arguments: names) func earlierFailuresStayFixed(name: String) throws {
    let target = try #require(FuzzTarget.named(name))
    for path in try Self.files("\(Self.folder)/Regressions/\(name)") {
      #expect(throws: Never.self, "\(path)") { try target.run(readFile(path)) }
    }
  }

  /// Inputs without a target would never be tried.
  @Test func allInputsHaveATarget() throws {
    for (kind, ending) in [("Corpus", ".base64"), ("Regressions", "")] {
      for path in try Self.entries("\(Self.folder)/\(kind)") {
        #expect(Self.names.contains { path.hasSuffix("/\($0)\(ending)") }, "\(path) belongs to no target")
      }
    }
  }

  @Test func namesDiffer() { #expect(Set(Self.names).count == Self.names.count) }

  /// Short inputs of any bytes, and none at all, towards everything.
  @Test(arguments: names) func shortInputsNeverCrash(name: String) throws {
    let target = try #require(FuzzTarget.named(name))
    var random = SeededGenerator(seed: 1)
    for count in 0..<40 {
      let input = random.bytes(count)
      #expect(throws: Never.self, "\(input)") { try target.run(input) }
    }
  }

  private static func files(_ folder: String) throws -> [String] {
    try access(folder, F_OK) == 0 ? entries(folder) : []
  }

  /// The paths in a folder, in the order of their names.
  private static func entries(_ folder: String) throws -> [String] {
    guard let directory = opendir(folder) else { throw VectorError("cannot read the folder \(folder)") }
    defer { closedir(directory) }
    var names: [String] = []
    while let entry = readdir(directory) {
      let name = withUnsafeBytes(of: &entry.pointee.d_name) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
      if !name.hasPrefix(".") { names.append("\(folder)/\(name)") }
    }
    return names.sorted()
  }
}
