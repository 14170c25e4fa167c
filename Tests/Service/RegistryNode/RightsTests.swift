import ByteCoding
import HypercoreCrypto
import RegistryCalls
import Testing

@testable import ModelReplicas
@testable import NodeCore
@testable import RegistryNode

@Suite struct RightsTests {
  private static let token = String(repeating: "x", count: 16)
  private let key = Blake2b.hash([1])

  private func permits(_ lines: String..., open: RegistryRights.Unnamed = .none) throws -> PermissionTable {
    PermissionTable(RegistryRights(unnamedWriters: open), try lines.compactMap { try RightsLine($0, hasKeys: true) })
  }

  @Test func linesOfOneHolderAddUp() throws {
    let token = "hf_" + Self.token
    let all = try permits(
      "# team", "", "read\t\(token)  who", "write:a/ \(token)", " write:b- \(token)", "write:a/ \(key)", "write \(key)")
    let bearer = try #require(all.bearer(of: token))
    #expect(bearer.grant.name == "who" && bearer.grant.right == .write)
    #expect(
      ["a/x", "b-", "a", "c/a/", nil].map { bearer.grant.refusal(toWrite: $0) == nil } == [
        true, true, false, false, false,
      ])
    #expect(all.rights.grant(of: key).refusal(toWrite: nil) == nil)
    #expect(all.bearer(of: "\(key)") == nil)
  }

  @Test func aLimitedGrantIsStoredInWordsThatEarlierReleasesDrop() throws {
    let rights = ["read:base/", "write:é/"]
    let stored = ClusterGrant(.init(token: Self.token), rights: rights, expiry: nil).encoded()
    var reader = Reader(stored.span.bytes)
    _ = try (reader.bool(), reader.fixed32())
    let words = try (0..<reader.count()).map { _ in try reader.string() }
    #expect(words == ["only:read:base/", "only:write:é/"])
    #expect(words.allSatisfy { RightsLine.grant($0) == nil })

    let grant = try ClusterGrant(decoding: stored)
    #expect(grant.rights == rights)
    let bearer = try #require(
      PermissionTable(.init(unnamedWriters: .none), grant.lines(named: "ci", at: 0)).bearer(of: Self.token))
    #expect(["base/a", "é/a", "base", "Base/a", "e\u{301}/a"].filter(bearer.grant.maySee) == ["base/a", "é/a"])
    #expect(["base/a", "é/a"].filter { bearer.grant.refusal(toWrite: $0) == nil } == ["é/a"])
  }

  @Test func aPrefixToWriteLimitsReadingUnlessItIsStoredPlain() throws {
    func visible(_ grant: ClusterGrant) throws -> [String] {
      let bearer = try #require(
        PermissionTable(.init(unnamedWriters: .none), grant.lines(named: "ci", at: 0)).bearer(of: Self.token))
      return ["a/x", "b/x"].filter(bearer.grant.maySee)
    }
    let limited = ClusterGrant(.init(token: Self.token), rights: ["write:a/"], expiry: nil)
    #expect(try visible(limited) == ["a/x"] && limited.renewedRights == ["write:a/"])
    let stored = limited.encoded()
    var reader = Reader(stored.span.bytes)
    _ = try (reader.bool(), reader.fixed32())
    #expect(try (0..<reader.count()).map { _ in try reader.string() } == ["only:write:a/", "read:a/"])

    // What 0.6.0 stores for `--right write:a/`.
    let bytes = Array([[1], limited.credential.bytes, [1, 8], Array("write:a/".utf8), [0, 0]].joined())
    let plain = try ClusterGrant(decoding: bytes)
    #expect(try visible(plain) == ["a/x", "b/x"] && plain.rights == ["write:a/"])
    #expect(try visible(ClusterGrant(.init(token: Self.token), rights: plain.renewedRights, expiry: nil)).count == 2)
  }

  @Test func aLimitedGrantGivesAKeyNothing() {
    #expect(ClusterGrant(.key(key), rights: ["read:base/"], expiry: nil).lines(named: "ci", at: 0) == [])
  }

  /// The hub calls its node with the key that stands for a token.
  @Test func aLimitHoldsWhereOthersMayWriteAll() throws {
    let rights = try permits("write:é \(key)", open: .all).rights
    #expect(rights.grant(of: Fixed32()).refusal(toWrite: "b") == nil)
    #expect(
      ["é", "e\u{301}", "b"].map { rights.grant(of: key).refusal(toWrite: $0) == nil } == [
        true, false, false,
      ])
  }

  @Test(arguments: [
    ("read short", "at least 16"), ("secretsecretsecret write", "must begin with read, write, admin or write:PREFIX"),
    ("write", "missing"),
    ("read “\(token)”", "letters, digits"), ("write: \(token)", "write:PREFIX"), ("admin:a/ \(token)", "write:PREFIX"),
  ])
  func faultsAreNamedWithoutTheSecret(line: String, reason: String) {
    let fault = #expect(throws: RightsLine.Fault.self) { try RightsLine(line, hasKeys: false) }
    #expect(fault?.description.contains(reason) == true)
    #expect(fault?.description.contains("secret") == false)
  }

  @Test func everyChangeOfATokenIsNoticed() throws {
    let invitation = Invitation(
      registry: key, checkpoint: Blake2b.hash([2]), server: Blake2b.hash([3]), addresses: ["[::1]:9", "north:9737"],
      dht: "", privacy: Privacy().turned(private: true), secret: [1, 2, 3])
    let letters = Array(invitation.token)
    #expect(try Invitation(token: invitation.token.uppercased()) == invitation)
    for index in letters.indices {
      var changed = letters
      changed[index] = letters[index] == "9" ? "y" : "9"
      #expect(throws: Invitation.Fault.self) { try Invitation(token: String(changed)) }
      #expect(throws: Invitation.Fault.self) { try Invitation(token: String(letters[..<index])) }
    }
  }

  @Test func cardsNameNoPathsAndNoControlCharacters() throws {
    var contact = Contact()
    contact.addresses = ["/run/x", "unix:x", "a\u{1b}[0m:1", "10.0.0.1:9737"] + Array(repeating: "a:1", count: 20)
    #expect(try Contact(decoding: contact.encoded()).addresses == ["10.0.0.1:9737"] + Array(repeating: "a:1", count: 7))
  }
}
