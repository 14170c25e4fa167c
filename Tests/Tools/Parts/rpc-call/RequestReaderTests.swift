import JSON
import TestSupport
import Testing
import ToolKit

@testable import Tables
@testable import rpc_call

@Suite struct RequestReaderTests {
  private static let fields = [
    RequestField(name: "name", isRequired: true, cell: .text),
    RequestField(name: "driveKey", isRequired: true, cell: .text),
    RequestField(name: "size", isRequired: false, cell: .json),
  ]

  /// What a text holds: `line name driveKey size`, or `line!` where something is no request.
  private func read(_ text: String, fields: [RequestField]? = fields) throws -> [String] {
    try read(Array(text.utf8), fields: fields)
  }

  private func read(_ bytes: [UInt8], fields: [RequestField]? = fields) throws -> [String] {
    let folder = TemporaryDirectory()
    let path = try folder.write("input", bytes)
    let source = LineSource(try RecordReader(path: path, framing: .textLines), name: "input")
    var reader = RequestReader(source, fields: fields)
    var found: [String] = []
    while let item = try reader.next() {
      guard case .success(let json) = item.content else {
        found.append("\(item.line)!")
        continue
      }
      guard fields != nil else {
        found.append("\(item.line) \(json)")
        continue
      }
      let parts = [json["name"]?.string, json["driveKey"]?.string, json["size"].map { "\($0)" }]
      found.append("\(item.line) " + parts.compactMap(\.self).joined(separator: " "))
    }
    return found
  }

  @Test(arguments: [
    "{\"name\":\"a\",\"driveKey\":\"x\"}\n{\"name\":\"b\",\"driveKey\":\"y\"}\n",
    "[{\"name\":\"a\",\"driveKey\":\"x\"},\n{\"name\":\"b\",\"driveKey\":\"y\"}]",
    "{\"name\":\"a\",\"driveKey\":\"x\"},\r\n{\"name\":\"b\",\"driveKey\":\"y\"},\r\n",
    "name,driveKey\na,x\nb,y\n", "Drive Key;NAME;notes\n\"x\";a;\ny;\"b\";fine\n;;\n",
    "sep=;\nModels, all\n\nname\tdrive_key\na\tx\nb\ty",
  ])
  func commonListFormatsAreRead(text: String) throws {
    #expect(try read(text).map { $0.drop { $0 != " " } } == [" a x", " b y"])
  }

  /// As `JSON.stringify` and `jq -c` write a list.
  @Test func arrayOfAllRequestsMayBeOneLine() throws {
    let items = (0..<2_000).map { #"{"name":"e\#($0)","driveKey":"x"}"# }
    #expect(try read(" [" + items.joined(separator: ", ") + "]") == (0..<2_000).map { "1 e\($0) x" })
  }

  /// JSON in a cell keeps its text, except for capitals such as TRUE.
  @Test func cellsKeepTheirText() throws {
    let text =
      "name;driveKey;size\na;x;{\"\"A\"\":\"\"Bc\"\"}\nb;y;\"{\"\"A\"\":\"\"Bc\"\"}\"\nc;z;TRUE\nd;w;18446744073709551615\n"
    #expect(
      try read(text).suffix(3) == [
        "3 b y {\"A\":\"Bc\"}", "4 c z true", "5 d w 18446744073709551615",
      ])
  }

  /// A member may be known by another name, which counts where its own is not there.
  @Test func columnsMayHaveOtherNames() throws {
    let fields = [RequestField(name: "driveKey", isRequired: true, cell: .text, otherName: "key")]
    #expect(try read("Key,notes\na,x\n", fields: fields) == ["2 a"])
    #expect(try read("key,drive key\na,x\n", fields: fields) == ["2 x"])
  }

  @Test func entriesMaySpanLines() throws {
    let text = """
      [
        {
          "name": "a [1}",
          "driveKey": "x",
          "size": 5,
          "files": [ { "name": "inner" } ]
        },
        { "name": "b",
          "driveKey": "y" } ]
      """
    #expect(try read(text) == ["2 a [1} x 5", "8 b y"])
  }

  @Test func invalidEntryDoesNotHideOthers() throws {
    let good = "{\"name\":\"b\",\"driveKey\":\"y\"}"
    #expect(
      try read("{\"name\":\"a\"\n\(good)\nhello\n\(good)\n{\"name\n\(good)") == [
        "1!", "2 b y", "3!", "4 b y", "5!", "6 b y",
      ])
    #expect(try read("hello\n\(good)") == ["1!", "2 b y"])
    #expect(
      try read("[\n  {\n    \"name\" \"a\",\n    \"x\": [\n      { \"name\": 1 }\n    ]\n  },\n  \(good)\n]") == [
        "2!", "8 b y",
      ])
    #expect(try read("[\(good)\n") == ["1 b y", "1!"])
    #expect(try read("{\"name\":") == ["1!"])
  }

  @Test func tablesAreRead() throws {
    let text = "name,driveKey,size\n\"a, \"\"b\"\"\nc\",x,5\nd,y,,extra\n\"e,y\nf,z,true\n"
    #expect(try read(text) == ["2 a, \"b\"\nc x 5", "4!", "5!", "6 f z true"])
    let latin = Array("name;driveKey\nGr".utf8) + [0xf6] + Array(";x\nb;y\n".utf8)
    #expect(try read(latin) == ["2!", "3 b y"])
  }

  @Test func incompleteHeaderIsReported() {
    let error = #expect(throws: ToolError.self) { try read("name;type\na;b\n") }
    #expect(error?.message.contains("names name, driveKey") == true)
    #expect(error?.hints == ["line 1 has no column driveKey"])
    #expect(throws: ToolError.self) { try read("name,driveKey,Name\na,b,c\n") }
  }

  @Test func valuesNeedNotBeObjects() throws {
    #expect(try read("5\n\"x\"\n[1,2]\n[\n3 ]", fields: nil) == ["1 5", "2 \"x\"", "3 [1,2]", "4 [3]"])
  }

  @Test func openQuotationMarkDoesNotHideOtherRows() throws {
    let rows = String(repeating: "a,x\n", count: 5_000)
    let found = try read("name,driveKey\n\"b,y\n" + rows)
    #expect(found.count == 5_001 && found.prefix(2) == ["2!", "3 a x"])
  }

  @Test func lineThatIsCutAnywhereHidesNoOther() throws {
    let good = #"{"name":"b","driveKey":"y"}"#
    let line = #"{"name":"a","files":[1,{"x":[]}],"driveKey":"x"}"#
    for cut in (1..<line.count).map(line.prefix) {
      #expect(try read("\(cut)\n\(good)\n\(good)\n") == ["1!", "2 b y", "3 b y"], "\(cut)")
      #expect(try read("\(cut)\n\(cut)\n\(good)") == ["1!", "2!", "3 b y"], "\(cut)")
    }
  }

  @Test func quotationMarkOfALaterRowDoesNotCloseAnOpenOne() throws {
    for cell in ["x y", "x, y"] {
      #expect(try read("name,driveKey\na,\"cut\nb,y\nc,\"\(cell)\"\nd,z\n") == ["2!", "3 b y", "4 c \(cell)", "5 d z"])
    }
    #expect(try read("name,driveKey\n\"big\" model,x\nb,y\n") == ["2!", "3 b y"])
  }
}
