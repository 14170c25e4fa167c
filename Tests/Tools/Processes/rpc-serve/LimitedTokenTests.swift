import ByteCoding
import Corestore
import RegistryNode
import TestSupport
import Testing

/// A token of the team `nlp` requests every route, while the team `vision` has models with unique names and bytes.
@Suite(.timeLimit(.minutes(10))) struct LimitedTokenTests {
  /// A part of each name, and the contents of the files, of the other team.
  private static let (secretName, secretBytes) = ("zq7name", "zq7bytes")

  private let server: Server
  private let limitedToken: String
  private let unlimitedToken: String
  /// The SHA-256 of a file of the other team, the key of its drive, and the id of its version.
  private let (hash, drive, version): (String, String, String)

  init() throws {
    let store = Store()
    try #require(try store.run("registry-admin", ["init"]).status == 0)
    server = try Server(store, ["--http", "127.0.0.1:0", "--drives"])
    let result = try store.shell(
      #"""
      set -e; mkdir files
      publish() {
        printf '%s\n' --- "license: $2" --- "$2" >files/README.md; echo "$2" >files/weights.gguf
        hc-drive publish -q files "$1" --tag v1 -m "$2"
      }
      registry-admin grant -q nlp-ci --right read:base/ --right write:nlp/
      token=$(registry-admin grant -q operator --right write); echo "$token"
      ask() { curl -fs -H "Authorization: Bearer $token" "http://\#(try server.web())/$1" "${@:2}"; }
      secret=vision/\#(Self.secretName)
      {
        for name in nlp/own base/shared nlp/datasets/own; do publish $name open; done
        for name in nlp/left $secret-old $secret-gone vision/datasets/\#(Self.secretName); do
          publish $name \#(Self.secretBytes)
        done
        ask api/repos/move -d '{"fromRepo":"nlp/left","toRepo":"'$secret-taken'"}'
        ask api/repos/move -d '{"fromRepo":"'$secret-old'","toRepo":"'$secret-new'"}'
        ask api/repos/delete -X DELETE -d '{"name":"'$secret-gone'"}'
      } >/dev/null
      publish $secret \#(Self.secretBytes)
      hash=$(sha256sum <files/weights.gguf | cut -c 1-64); echo "$hash"
      ask entries/$secret | jq -r .driveKey
      # The file is also a recent upload, and the source of a coming copy.
      ask api/lfs/$hash -T files/weights.gguf >/dev/null
      ask api/models/$secret/lfs-files/duplicate -d '{"files":[{"sha256":"'$hash'"}]}' >/dev/null
      """#)
    try #require(result.status == 0 && result.lines.count == 5, "\(result.lines) \(result.messages)")
    limitedToken = result.lines[0]
    unlimitedToken = result.lines[1]
    version = result.lines[2]
    hash = result.lines[3]
    drive = result.lines[4]
  }

  /// The status, the fields and the body of the answer to one of ``RouteKind/requests``.
  private func answer(to request: String, for name: String, token: String) throws -> String {
    let filled = request.replacing("NAME", with: name).replacing("HASH", with: hash).replacing("DRIVE", with: drive)
    let parts = filled.split(separator: " ", maxSplits: 2).map(String.init)
    let answer = try WebClient(server.web()).send(
      parts[0], parts[1], ["Authorization": "Bearer \(token)"], parts.dropFirst(2).joined())
    // The length of an error depends on the name in it.
    let fields = answer.fields.filter { !["date", "content-length"].contains($0.key) }
    return (["\(answer.status)"] + fields.map { "\($0): \($1)" }.sorted() + [answer.text]).joined(separator: "\n")
  }

  /// The secrets in an answer. An answer may repeat the hash that its request has named.
  private func secrets(in answer: String, to request: String) -> [String] {
    ([Self.secretName, Self.secretBytes, drive, version] + (request.contains("HASH") ? [] : [hash]))
      .filter { answer.lowercased().contains($0) }
  }

  @Test func eachRequestReachesTheRouteThatItStandsFor() throws {
    let definition = try RegistryNode(Corestore.inMemory(primaryKey: Fixed32())).definition()
    for kind in RouteKind.allCases {
      #expect(!kind.requests.isEmpty)
      for request in kind.requests {
        let parts = request.replacing("NAME", with: "nlp/own").split(separator: " ").map(String.init)
        #expect(try RouteKind(parts[0], parts[1], in: definition) == kind, "\(request)")
      }
    }
    try server.stop()
  }

  @Test func anotherTeamsModelLooksLikeAnAbsentOne() throws {
    let secret = "vision/\(Self.secretName)"
    // A model, the same in other letters, a model in the trash, and a former name.
    let hiddenNames = [secret, "vision/\(Self.secretName.uppercased())", "\(secret)-gone", "\(secret)-old"]
    var found: Set<String> = []
    // The node would let an unlimited token wait for the outcome of a write that does not exist.
    for request in RouteKind.allCases.filter({ $0 != .outcome }).flatMap(\.requests) {
      // These answers fill the server's caches, and show that the requests can find the secrets.
      if request.hasPrefix("GET") || request.hasPrefix("HEAD") {
        found.formUnion(secrets(in: try answer(to: request, for: secret, token: unlimitedToken), to: request))
      }
      guard request.contains("NAME") else { continue }
      let absent = try answer(to: request, for: "vision/absent", token: limitedToken)
      for name in hiddenNames {
        let hidden = try answer(to: request, for: name, token: limitedToken)
        // An answer may repeat the name that its request has given.
        #expect(hidden.replacing(name.dropFirst("vision/".count), with: "absent") == absent, "\(request) for \(name)")
      }
    }
    #expect(found == [Self.secretName, Self.secretBytes, drive, version, hash])
    try server.stop()
  }

  @Test(.enabled("no browser is installed") { Browser.program != nil })
  func webUIShowsTheTeamsModelsAndIsRefusedNothing() throws {
    let script = #"""
      await until(() => !$('gate').hidden)
      const [plainFetch, refused, seen] = [fetch, [], []]
      window.fetch = async (address, options) => {
        const reply = await plainFetch(address, options)
        // The page learns from a 404 that a model is gone.
        const isGone = reply.status === 404 && address.includes('nlp/left')
        if (!reply.ok && !isGone && options.headers.Authorization) refused.push(reply.status + ' ' + address)
        return reply
      }
      const visit = async (place, words) => {
        location.hash = place
        await until(() => document.body.innerText.includes(words))
        if (!$('notice').hidden || !$('alarm').hidden || document.querySelector('.bad')) refused.push(place)
        seen.push(document.body.innerText)
      }
      $('token').value = '\#(limitedToken)'; $('gate').requestSubmit()
      await until(() => $('caller').textContent && document.body.innerText.includes('base/shared'))
      await visit('collection=datasets', 'nlp/own')
      await visit('collection=models&entry=nlp/own&model.tab=files', 'weights.gguf')
      await visit('collection=models&entry=nlp/own&model.tab=commit', 'files added')
      await visit('collection=models&entry=nlp/left', 'There is no such model now.')
      await visit('view=trash', 'The trash is empty.')
      await visit('view=nodes', '2 models')
      return JSON.stringify([refused, seen.filter((text) => text.includes('zq7')), $('to-nodes').hidden])
      """#
    #expect(try Browser.run(script, at: "http://\(server.web())") == "[[],[],true]")
    try server.stop()
  }

  @Test func noAnswerHasAnotherTeamsNameOrBytes() throws {
    // The model that was `nlp/left` now belongs to the other team.
    for name in ["nlp/left", "base/shared", "nlp/own"] {
      for kind in RouteKind.allCases {
        for request in kind.requests {
          // The team keeps its model for the last round.
          if name != "nlp/own", kind == .move { continue }
          let answer = try answer(to: request, for: name, token: limitedToken)
          #expect(secrets(in: answer, to: request) == [], "\(request) for \(name): \(answer)")
          if kind.isClosedToLimitedTokens { #expect(answer.hasPrefix("403"), "\(request): \(answer)") }
          // The commit names the hash of the other team's file.
          if kind == .commit { #expect(!answer.hasPrefix("200"), "\(answer)") }
          if kind == .information, name != "nlp/left", !request.hasSuffix("none") { #expect(answer.hasPrefix("200")) }
        }
      }
    }
    try server.stop()
  }
}
