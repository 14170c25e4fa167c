import JSON
import TestSupport
import Testing

@Suite struct RegistrySchemaTests {
  @Test func registryFilesMatchTheVectors() throws {
    let vectors = try Vectors.load("04-proposal")
    // The vectors contain only the first three stages.
    var known = try #require(try JSON(parsing: readFile("\(checkout)/examples/registry-schema.json")).object)
    known["stages"] = .array(Array(try #require(known["stages"]?.array).prefix(3)))
    let store = Store()
    let result = try store.run(
      "registry-admin", ["schema", "build", "spec", "--from", "-"], input: Array(JSON.object(known).text().utf8))
    #expect(result.status == 0, "\(result.messages)")
    for name in ["schema", "db", "dispatch"] {
      let expected = try vectors.at(name + "Json").text(indentation: 2) + (name == "schema" ? "\n" : "")
      #expect(String(decoding: try readFile(store.folder.file("spec/\(name).json")), as: UTF8.self) == expected)
    }
  }
}
