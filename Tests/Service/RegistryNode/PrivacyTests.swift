import RegistryNode
import Testing

@Suite struct PrivacyTests {
  @Test func aRepeatedClosingOutweighsAnOpeningThatHasNotArrived() {
    #expect(Privacy.private.closedAnew.isPrivate && Privacy.private.closedAnew > Privacy.private.turned(private: false))
    #expect(Privacy.public.closedAnew == Privacy.public.turned(private: true))
  }

  @Test(arguments: [0, 2, 4_094, 4_098] as [UInt32]) func noCountOfAnEarlierReleaseIsAChoice(count: UInt32) {
    let old = Privacy(changeCount: count)
    #expect(old.isUnchosen && !old.isChosenPublic && !old.isPrivate)
    #expect(old.turned(private: false).isChosenPublic && old.turned(private: false) > old)
    #expect(old.turned(private: true).isPrivate && old.turned(private: true) > old.turned(private: false))
  }

  @Test func eachChoiceOutweighsTheLastOne() {
    var privacy = Privacy.private
    #expect([Privacy.public, .private] == [4_096, 4_097].map(Privacy.init))
    for wanted in [false, true, false] {
      let next = privacy.turned(private: wanted)
      #expect(next > privacy && next.isPrivate == wanted && !next.isUnchosen)
      #expect(next.turned(private: wanted) == next)
      privacy = next
    }
  }

  @Test func aDatabaseAtTheLastCountsCanOnlyClose() {
    let last = Privacy(changeCount: .max - 4_095)
    #expect(last.isChosenPublic && last.turned(private: true) == Privacy(changeCount: .max))
    #expect(Privacy(changeCount: .max).turned(private: false).isPrivate)
  }
}
