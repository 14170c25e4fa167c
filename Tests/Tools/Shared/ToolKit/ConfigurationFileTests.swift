import Glibc
import TestSupport
import Testing

@testable import ToolKit

@Suite struct ConfigurationFileTests {
  @Test(arguments: [
    "# mine\r\nstore = /srv/a b\r\nsync = normal\r\n", "# mine\rstore = /srv/a b\rsync = normal",
    "\u{feff}# mine\nStore = \"/srv/a b\"\nsync = 'normal'\n",
    "; mine\n\n store=\u{201c}/srv/a b\u{201d} \nsync=normal",
  ])
  func commonFileFormatsAreRead(text: String) throws {
    let folder = TemporaryDirectory()
    let path = try folder.write("config", Array(text.utf8))
    #expect(try ConfigurationFile(path: path).values == [.store: "/srv/a b", .sync: "normal"])
  }

  @Test func homeFolder() throws {
    let home = try #require(getenv("HOME").map { String(cString: $0) })
    #expect(try ConfigurationFile("store = ~/models", path: "c").values == [.store: home + "/models"])
    #expect(try ConfigurationFile("store = $HOME/models", path: "c").values == [.store: home + "/models"])
    #expect(try ConfigurationFile("store = a/~/b", path: "c").values == [.store: "a/~/b"])
  }

  @Test(arguments: [
    ("store = x\ncolour = red", "config:2: unknown setting colour"), ("store = x # mine", "config:1: a comment"),
    ("store = \"x", "config:1: a quotation mark"), ("store", "config:1: expected name = value"),
  ])
  func errorsNameTheLine(text: String, message: String) {
    let error = #expect(throws: ToolError.self) { try ConfigurationFile(text, path: "config") }
    #expect(error?.status == .usage)
    #expect(error?.message.hasPrefix(message) == true, "\(error?.message ?? "")")
  }

  /// As an empty variable does.
  @Test func nameWithoutAValueIsUnset() throws {
    let file = try ConfigurationFile("store = /srv\nsync =\ntimeout = \"\"\n", path: "config")
    #expect(file.values == [.store: "/srv"])
    #expect(file.places[.store] == "config:1")
  }

  @Test func pathInAnotherEncodingIsRefused() throws {
    let folder = TemporaryDirectory()
    let path = try folder.write("config", Array("sync = full\nstore = /srv/gr".utf8) + [0xf6, 0xdf])
    let error = #expect(throws: ToolError.self) { try ConfigurationFile(path: path) }
    #expect(error?.message.hasPrefix("line 2 of \(path): the byte 0xf6 is not UTF-8") == true)
  }

  @Test(arguments: [
    ("statsu", "status"), ("stor", "store"), ("get-entrie", "get-entry"), ("lst-entries", "list-entries"),
  ])
  func misspeltWordsAreRecognized(word: String, meant: String) {
    #expect(Spelling.nearest(to: word, in: ["get-entry", "list-entries", "put-entry", "status", "store"]) == meant)
  }

  @Test func unrelatedWordsAreNotSuggested() {
    #expect(Spelling.nearest(to: "upper", in: ["get-entry", "status"]) == nil)
    #expect(Spelling.nearest(to: "ls", in: ["cat", "verify"]) == nil)
  }
}
