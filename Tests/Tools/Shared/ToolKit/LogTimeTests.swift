import Glibc
import Testing

@testable import ToolKit

@Suite struct LogTimeTests {
  @Test func timesAreInUTCWithMilliseconds() {
    #expect(timeText(milliseconds: 0) == "1970-01-01T00:00:00.000Z")
    #expect(timeText(milliseconds: 951_782_400_007) == "2000-02-29T00:00:00.007Z")
  }
}
