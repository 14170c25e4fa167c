import TestSupport
import Testing

/// The buttons with which the holder of a token promotes, rolls back and undeletes.
@Suite(.timeLimit(.minutes(10)), .enabled("no browser is installed") { Browser.program != nil })
struct ReleasePageTests {
  private let store: Store
  private let server: Server
  private let web: String

  /// Functions for the scripts below. `refused` collects the requests that fail after the sign-in.
  private static let functions = """
    const text = (selector) => (document.querySelector(selector) || {}).innerText || ''
    const button = (label) => document.querySelector(`button[aria-label^="${label}"]`)
    const press = async (label) => { await until(() => button(label)); button(label).click(); await until(() => text('dialog')) }
    const answer = async (words) => {
      [...document.querySelectorAll('dialog button')].find((one) => one.textContent === words).click()
      await until(() => !document.querySelector('dialog') || text('dialog .bad'))
    }
    const type = (words) => { const input = document.querySelector('dialog input'); input.value = words; input.oninput && input.oninput() }
    const content = (path) => ask(path).then((reply) => reply.text()).then((words) => words.trim())
    const refused = []
    const enter = async (secret) => {
      await until(() => !$('gate').hidden || !$('sign-in').hidden)
      if ($('gate').hidden) $('sign-in').click()
      const plain = fetch
      fetch = (address, how) => plain(address, how).then((reply) => {
        if (reply.status === 403 || reply.status === 401 && how.headers.Authorization) refused.push(address)
        return reply
      })
      $('token').value = secret; $('gate').requestSubmit(); await until(() => $('caller').textContent)
    }
    """

  init() throws {
    store = try Store.withRegistry()
    server = try Server(store, ["--http", "127.0.0.1:0", "--drives"])
    web = try "http://\(server.web())"
    try run(
      """
      for name in nlp/m nlp/gone vision/m vision/gone; do
        for v in v1 v2; do echo $v >files/w; hc-drive publish -q files $name --tag $v -m "about $v"; done
      done
      hc-drive tag -q nlp/m v1 production
      for name in nlp/gone vision/gone; do rpc-call --wait-signed delete-entry '{"name":"'$name'"}'; done
      """)
  }

  @discardableResult private func run(_ script: String) throws -> [String] {
    let result = try store.shell("set -e; mkdir -p files\n\(script)")
    try #require(result.status == 0, "\(result.messages)")
    return result.lines
  }

  /// The token of a team that may write `nlp/`.
  private func token(isLimited: Bool) throws -> String {
    try run(
      isLimited
        ? "registry-admin privacy -q private; registry-admin grant -q nlp-ci --right read:nlp/ --right write:nlp/"
        : "registry-admin grant -q nlp-ci --right write:nlp/"
    ).last ?? ""
  }

  private func browse(_ place: String, _ script: String) throws -> [Substring] {
    try Browser.run("\(Self.functions)\nconst seen = []\n\(script)\nreturn seen.join('|')", at: "\(web)/#\(place)")
      .split(separator: "|", omittingEmptySubsequences: false)
  }

  @Test(arguments: [false, true]) func buttonsAskAndThenMoveABranch(isLimited: Bool) throws {
    let seen = try browse(
      "entry=nlp/m",
      """
      await enter('\(token(isLimited: isLimited))')
      const production = () => content('/nlp/m/resolve/production/w')
      await press('Promote'); type('production')
      seen.push(/get .* \\(v2, about v2\\)[^]*away from .* \\(v1, about v1\\)/.test(text('dialog')))
      await answer('Cancel'); seen.push(await production())
      await press('Promote'); type('production'); await answer('Promote'); seen.push(await production())
      seen.push(/^The branch production is at .*v2.* now/.test(text('#done')))
      await press('Roll back production'); seen.push(/will get .* \\(v1, about v1\\) again/.test(text('dialog')))
      await answer('Roll back'); seen.push(await production())

      // Somebody else moves the branch while the dialog is open.
      await press('Roll back production')
      await post('/api/models/nlp/m/branch/production', { startingPoint: 'v2', overwrite: true })
      await answer('Roll back'); seen.push(text('dialog .bad').split(':')[0]); await answer('Cancel')

      location.hash = '#collection=models'
      await until(() => /production v2/.test(text('#list')))
      seen.push(/vision/.test(document.body.innerText), $('to-nodes').hidden, text('#notice'), refused.join())
      """)
    #expect(
      seen == [
        "true", "v1", "v2", "true", "true", "v1", "another change came first", "\(!isLimited)", "\(isLimited)", "", "",
      ])
    try server.stop()
  }

  @Test(arguments: [false, true]) func pageOfADeletedModelOffersToUndeleteIt(isLimited: Bool) throws {
    let seen = try browse(
      "entry=nlp/gone",
      """
      await enter('\(token(isLimited: isLimited))')
      await press('Undelete nlp/gone'); seen.push(text('#model-head .bad'))
      await answer('Cancel'); seen.push((await ask('/api/models/nlp/gone')).status)
      location.hash = '#view=trash'
      await until(() => /nlp.gone/.test(text('#trash')))
      seen.push(/vision/.test(text('#trash')), document.querySelectorAll('#trash .deletion > button').length)
      $('trash').querySelector('.deletion > button').click(); await answer('Undelete')
      seen.push(text('#done'), await content('/nlp/gone/resolve/v1/w'))
      await until(() => !/nlp.gone/.test(text('#trash')))
      location.hash = '#entry=nlp/gone&model.tab=history'
      await until(() => /about v1/.test(text('#tab')))
      seen.push(text('#notice'), refused.join())
      """)
    #expect(
      seen == [
        "This model is in the trash.", "404", "\(!isLimited)", "1", "nlp/gone has 2 versions back.", "v1", "", "",
      ])
    try server.stop()
  }

  @Test func readerSeesBranchesButNoButtons() throws {
    try Browser.expect(
      "\(web)/#entry=nlp/m", shows: [">Branches</h3>", ">production</span>"], without: ["Roll back", "Promote"])
    try Browser.expect("\(web)/#entry=nlp/gone", shows: ["This model is in the trash."], without: ["Undelete"])
    let seen = try browse(
      "entry=nlp/m",
      """
      await enter('\(token(isLimited: false))'); await until(() => button('Promote'))
      location.hash = '#entry=vision/m'
      await until(() => text('#model-side').includes('vision/m'))
      seen.push(document.querySelectorAll('#branches button').length)
      """)
    #expect(seen == ["0"])
    try server.stop()
  }
}
