import Testing

@testable import ToolKit

@Suite struct MessageOptionsTests {
  @Test func optionsAreTakenFromAnyPlace() throws {
    var arguments = ["hc-log", "-q", "cat", "--errors=json", "events", "--color", "never", "--tail", "2", "--", "-q"]
    let options = try MessageOptions(takenFrom: &arguments)
    #expect(options.isQuiet && options.form == .json && options.colour == .never)
    #expect(arguments == ["hc-log", "cat", "events", "--tail", "2", "--", "-q"])
    // A program that gets them again reads the same.
    var again = ["rpc-serve"] + options.arguments
    #expect(try MessageOptions(takenFrom: &again) == options && again == ["rpc-serve"])
  }

  @Test(arguments: [["--errors"], ["--errors", "yaml"], ["--color=red"], ["--color="]])
  func wrongValuesAreNamedWithTheRightOnes(words: [String]) throws {
    var arguments = ["hc-log"] + words
    let error = try #require(throws: ToolError.self) { try MessageOptions(takenFrom: &arguments) }
    #expect(error.status == .usage && error.hints[0].hasPrefix("values: "), "\(error)")
  }
}
