import Definitions
import HubProtocol
import JSON
import ModelCard
import Testing
import Upstream

@Suite struct UpstreamTests {
  @Test(arguments: [
    ("/a?b", "https://hub.example:8443/a?b"), ("//cdn.example/a", "https://cdn.example/a"),
    ("?c", "https://hub.example:8443/x/y?c"),
    ("z#part", "https://hub.example:8443/x/z"), ("HTTP://CDN.example:80", "http://cdn.example"),
    ("https://[::1]:9/a", "https://[::1]:9/a"), ("/a?b[]=%2F|", "https://hub.example:8443/a?b[]=%2F|"),
  ])
  func aReferenceLeadsWhereItDoesInABrowser(reference: String, expected: String) {
    #expect(WebAddress("https://hub.example:8443/x/y?old")?.following(reference)?.description == expected)
  }

  /// Programs differ in the host that they read from these.
  @Test(arguments: [
    "file:///etc/hosts", "ftp://a.example/", "https://a.example@b.example/", "https://a.example\\@b.example/",
    "https://a%2eb/",
    "https:///a", "https://a.example:0/", "https://a.example:+80/", "https://[::1/", "https://a.example/\"\nurl x",
    "https://a.example?x",
  ])
  func anAddressThatCanBeMisreadIsNone(text: String) {
    #expect(WebAddress("https://hub.example/")?.following(text) == nil)
  }

  /// Git's ids of the empty file: by SHA-1, by SHA-256, and what an earlier release leaves of the second.
  @Test(arguments: [
    "e69de29bb2d1d6434b8b29ae775ad8c2e48c5391", "473a0f4c3be8a93681a267e3b1e9a7dcda1185436fe141f7749120a303721813",
    "473a0f4c3be8a93681a267e3b1e9a7dcda118543",
  ])
  func aSmallFileIsVerifiedByEachKindOfID(digits: String) throws {
    func verify(_ digits: String) throws {
      let id = try #require(GitID(text: digits))
      var check = ContentCheck(FileList.File(path: "empty", byteCount: 0, content: .small(gitID: id)))
      try check.finish()
    }
    try verify(digits)
    #expect(throws: UpstreamFailure.self) { try verify(String(digits.dropLast()) + "f") }
  }

  @Test func onlyTheInternetIsPublic() {
    func six(_ start: [UInt8], _ end: [UInt8] = []) -> [UInt8] {
      start + Array(repeating: 0, count: 16 - start.count - end.count) + end
    }
    let inner: [[UInt8]] = [
      [0, 0, 0, 0], [10, 1, 2, 3], [100, 127, 0, 1], [127, 9, 9, 9], [169, 254, 0, 1], [172, 31, 0, 1],
      [192, 168, 0, 1], [255, 255, 255, 255],
    ]
    for address in inner {
      for form in [
        address, six([], [255, 255] + address), six([0, 0x64, 0xff, 0x9b], address), six([0x20, 2] + address),
      ] {
        #expect(!Networks.isPublic(form), "\(form)")
      }
    }
    for address in [six([]), six([], [1]), six([0xfd]), six([0xfe, 0x80]), six([0xff, 2])] {
      #expect(!Networks.isPublic(address), "\(address)")
    }
    for address in [[172, 32, 0, 1], [100, 128, 0, 1], six([0x2a, 1]), six([], [255, 255, 9, 9, 9, 9])] {
      #expect(Networks.isPublic(address), "\(address)")
    }
  }

  @Test(arguments: ["rows", "me/rows", "me/datasets"])
  func aDataSetHasOneEntry(id: String) {
    let name = HubName.name(of: id, isDataSet: true)
    #expect(HubName.isValid(name) && HubName.isDataSet(name) && !HubName.isDataSet(id))
    #expect(HubName.id(of: name) == id)
    let routes = HubRoute.meanings("GET", "datasets/\(id)/resolve/main/a".split(separator: "/").map(String.init))
    #expect(HubRoute.likeliest(of: routes) == .model(name, .file(revision: "main", path: "a")))
  }

  @Test(arguments: ["\n", "\r\n", "\r"])
  func aHeadGivesItsFacts(end: String) {
    let lines = [
      "\u{feff}---", "license: mit", "language: [no, 'true']", "datasets: &a", "- me/rows", "again: *a", "size: 1.5e3",
      "v: 010", "---", "text",
    ]
    let head = CardHead(Array(lines.joined(separator: end).utf8))
    #expect(head.tags(isOfDataSet: false) == ["no", "true", "dataset:me/rows", "license:mit"])
    #expect(["again", "size", "v"].map { head.data?[$0] } == [["me/rows"], "1.5e3", 8])
  }

  @Test func clientsGetOnlyFormsThatTheyTake() {
    let nested = String(repeating: "{", count: 25) + "a: 1}" + String(repeating: ": 1}", count: 24)
    let head = CardHead(Array("---\ntags: 2024\nmodel-index: paper\n7: \(nested)\n---\n".utf8))
    #expect(head.dataForClients.map { JSON.object($0) } == ["tags": [], "7": [:]])
  }

  @Test func aBrokenOrHugeHeadGivesNone() {
    let heads = [
      "a: [", "- a", "a: " + String(repeating: "[", count: 100_000),
      "a:\n" + String(repeating: "- 1\n", count: 250_000), "",
    ]
    for head in heads { #expect(CardHead(Array("---\n\(head)\n---\n".utf8)).data == nil, "\(head.prefix(9))") }
  }
}
