import JSON
import TestSupport
import Testing

@testable import ToolKit

/// JSON that people edit, and where it lies.
@Suite struct JSONFileTests {
  @Test(arguments: [
    ("{\n  \"a\": 1,\n}", "file:3: invalid JSON at byte 12: trailing comma", []),
    ("[1,]", "file:1: invalid JSON at byte 3: trailing comma", []),
    ("// types\n{}", "file:1: invalid JSON at byte 0: expected a value", ["JSON has no comments"]),
    ("{\n# types\n}", "file:2: invalid JSON at byte 2: expected a field name", ["JSON has no comments"]),
    ("```json\n{}\n```", "file:1: invalid JSON at byte 0: expected a value", []),
    ("{\"a\": NaN}", "file:1: invalid JSON at byte 6: NaN is not allowed in JSON; write null for a missing number", []),
    ("{a: 1}", "file:1: invalid JSON at byte 1: expected a field name in double quotes", []),
    ("[-]", "file:1: invalid JSON at byte 2: expected a digit", []),
    ("", "file:1: invalid JSON at byte 0: the text ends where a value is expected", []),
  ])
  func errorsNameThePlace(text: String, message: String, hints: [String]) {
    let error = #expect(throws: ToolError.self) { try JSONFile.parse(Array(text.utf8), path: "file") }
    #expect(error?.status == .usage && error?.hints == hints)
    #expect(error?.message.hasPrefix(message) == true, "\(error?.message ?? "")")
  }

  /// Beside other files, in a folder of its own, or where its builder puts it.
  @Test func definitionsAreFoundInAllUsualFolders() throws {
    for folder in ["", "schema/", "hyperschema/"] {
      let directory = TemporaryDirectory()
      #expect(DefinitionFile.schema.existingPath(in: directory.path) == nil)
      #expect(DefinitionFile.schema.path(in: directory.path) == directory.path + "/schema.json")
      if !folder.isEmpty { _ = try Command("mkdir", [directory.file(String(folder.dropLast()))]).run() }
      let path = try directory.write(folder + "schema.json", Array("{}".utf8))
      #expect(DefinitionFile.schema.existingPath(in: directory.path) == path)
      #expect(DefinitionFile.database.existingPath(in: directory.path) == nil)
    }
  }
}
