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
    const isReady = () => !document.querySelector('dialog button:disabled')
    const press = async (label) => { await until(() => button(label)); button(label).click(); await until(isReady) }
    const isInView = (selector) => {
      const { top, bottom, height } = document.querySelector(selector).getBoundingClientRect()
      return height > 0 && top >= 0 && bottom <= innerHeight
    }
    const answer = async (words) => {
      [...document.querySelectorAll('dialog button')].find((one) => one.textContent === words).click()
      await until(() => !document.querySelector('dialog') || text('dialog[open] .bad') && isReady())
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
    store = try Store.withRegistry("--public")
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
        : "registry-admin grant -q nlp-ci --right read --right write:nlp/"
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
      seen.push(/^The branch production of nlp.m is at .*v2.* now/.test(text('#done')))
      await press('Roll back production'); seen.push(/will get .* \\(v1, about v1\\) again/.test(text('dialog')))
      await answer('Roll back'); seen.push(await production())

      // Somebody else moves the branch while the dialog is open.
      await press('Roll back production')
      await post('/api/models/nlp/m/branch/production', { startingPoint: 'v2', overwrite: true })
      await answer('Roll back'); seen.push(text('dialog .bad').split(':')[0]); await answer('Cancel')

      location.hash = '#collection=models'
      await until(() => /production\\sv2/.test(text('#list')))
      seen.push(/vision/.test(document.body.innerText), $('to-nodes').hidden, text('#notice'), refused.join())
      """)
    #expect(
      seen == [
        "true", "v1", "v2", "true", "true", "v1", "the request was refused, because another change was made first",
        "\(!isLimited)", "\(isLimited)", "", "",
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
      $('trash').querySelector('.deletion > button').click(); await until(isReady); await answer('Undelete')
      seen.push(text('#done'), await content('/nlp/gone/resolve/v1/w'))
      await until(() => !/nlp.gone/.test(text('#trash')))
      location.hash = '#entry=nlp/gone&model.tab=history'
      await until(() => /about v1/.test(text('#tab')))
      seen.push(text('#notice'), refused.join())
      """)
    #expect(
      seen == [
        "This model is in the trash.", "404", "\(!isLimited)", "1", "Restored 2 versions of nlp/gone.", "v1", "", "",
      ])
    try server.stop()
  }

  @Test func leavingAPageClosesItsDialog() throws {
    let seen = try browse(
      "collection=models&entry=vision/m",
      """
      await enter('\(token(isLimited: false))')
      location.hash = '#collection=models&entry=nlp/m'
      await press('Roll back main of nlp/m'); seen.push(text('dialog h2'))
      history.back()
      await until(() => text('#model-head h2') === 'vision/m')
      seen.push(document.querySelectorAll('dialog[open]').length)

      // The node is slow to answer a change, and refuses it when the page shows another model.
      history.forward()
      await until(() => text('#model-head h2') === 'nlp/m' && !$('model-body').hidden)
      await press('Roll back main')
      const [plain, held] = [fetch, []]
      fetch = (address, how) => how.body ? new Promise((done) => held.push(done)) : plain(address, how)
      document.querySelector('dialog form').requestSubmit()
      await until(() => /majority/.test(text('dialog .progress')))
      history.back()
      await until(() => !document.querySelector('dialog'))
      held[0](new Response('{"error":"no majority"}', { status: 503 }))
      await until(() => text('#done')); seen.push(text('#done'))
      """)
    #expect(seen == ["Roll back a branch of nlp/m", "0", "Roll back a branch of nlp/m: no majority"])
    try server.stop()
  }

  @Test func refusalsAndReportsAreInViewAndGoAway() throws {
    try run("seq -f 'Line %g' 200 | sed G >files/README.md; hc-drive publish -q files nlp/m")
    let seen = try browse(
      "entry=nlp/m",
      """
      await enter('\(token(isLimited: false))')
      await until(() => /Line 200/.test(text('#tab')))
      await press('Roll back production')
      seen.push(text('dialog .bad').split(';')[0], isInView('dialog .bad'), text('dialog .bar').trim())
      await answer('Close')
      scrollTo(0, 2000)
      await press('Roll back main'); await answer('Roll back')
      seen.push(scrollY > 0, isInView('#done'))
      $('dismiss').click(); seen.push(isInView('#messages'))
      tell(new TypeError()); seen.push(isInView('#notice'))
      location.hash = '#collection=models&entry=vision/m'
      await until(() => text('#model-head h2') === 'vision/m'); seen.push(text('#notice'))
      """)
    #expect(
      seen == [
        "cannot roll back the branch production, because this node does not know its previous version", "true", "Close",
        "true", "true",
        "false", "true", "",
      ])
    try server.stop()
  }

  @Test func promotionChecksTheNameAndRecoversFromAConflict() throws {
    try run("echo v3 >files/w; hc-drive publish -q files nlp/m --tag v3")
    let seen = try browse(
      "entry=nlp/m",
      """
      await enter('\(token(isLimited: false))'); await press('Promote')
      const isTaken = (name) => { type(name); return document.querySelector('dialog form').checkValidity() }
      const isPromised = (name) => { type(name); return /makes a new branch/.test(text('dialog')) }
      const names = ['v1', 'main', '..', '.', ' ', 'a b', '-x', 'abcdef123456', '202701051200', 'release/1.0+a']
      seen.push(names.filter(isTaken).join(), names.filter(isPromised).join())
      for (const name of ['production', 'fresh']) {
        type(name)
        await post('/api/models/nlp/m/branch/' + name, { startingPoint: 'v2', overwrite: true })
        await answer('Promote')
        seen.push(Boolean(text('dialog .bad')), /away from .* \\(v2/.test(text('dialog')))
        await answer('Promote'); seen.push(await content(`/nlp/m/resolve/${name}/w`))
        await press('Promote')
      }
      """)
    let names: Substring = "202701051200,release/1.0+a"
    #expect(seen == [names, names, "true", "true", "v3", "true", "true", "v3"])
    try server.stop()
  }

  @Test func limitedTokenOpensAModelWithoutMainAndAsksNothingForOddNames() throws {
    try run("hc-drive publish -q files nlp/dev --branch dev; hc-drive publish -q files nlp/deep/er/x")
    let seen = try browse(
      "entry=nlp/dev",
      """
      await enter('\(token(isLimited: true))')
      await press('Promote'); type('main'); await answer('Promote'); seen.push(await content('/nlp/dev/resolve/main/w'))
      for (const name of ['nlp/deep/er/x', 'vision/m', 'nlp/none', 'nlp/M']) {
        location.hash = '#collection=models&entry=' + name
        await until(() => text('#model-head h2') === name && text('#model-head p'))
        seen.push(text('#model-head p').split(',')[0], $('model-body').hidden)
      }
      seen.push(refused.join())
      """)
    let absent: [Substring] = ["There is no such model now.", "true"]
    let odd: [Substring] = ["Hub clients cannot use this name", "true"]
    #expect(seen == Array([["v2"], odd, absent, absent, absent, [""]].joined()))
    try server.stop()
  }

  @Test func pageOfADeletedVersionOffersTheDeletionThatHasIt() throws {
    try run(
      """
      hc-drive publish -q files nlp/gone -m other; rpc-call --wait-signed delete-entry '{"name":"nlp/gone"}'
      """)
    let thinned = try #require(
      try run(
        """
        registry-admin retention -q nlp/thin --keep-last 1
        for v in 1 2 3; do echo $v >files/w; hc-drive publish -q files nlp/thin; done | sed -n 1p
        """
      ).last)
    let seen = try browse(
      "entry=nlp/thin&model.version=\(thinned)",
      """
      await enter('\(token(isLimited: false))'); await until(() => button('Undelete nlp/thin'))
      seen.push(text('#model-head .bad'), /There is no version/.test(text('#model')))
      location.hash = '#collection=models&entry=nlp/gone&model.version=v1'
      await press('Undelete nlp/gone'); seen.push(/undelete nlp.gone@/.test(text('.deletion')))
      await answer('Undelete'); seen.push(await content('/nlp/gone/resolve/v1/w'))

      // The other deletion of that name now needs a new name.
      location.hash = '#view=trash'
      await until(() => /other/.test(text('#trash')))
      $('trash').querySelector('button[aria-label^="Undelete nlp/gone"]').click(); await until(isReady)
      await answer('Undelete'); seen.push(text('dialog .bad').split('; ')[1])
      type('second'); await answer('Undelete'); seen.push(text('#done'))
      """)
    #expect(
      seen == [
        "This version is in the trash.", "false", "true", "v1", "enter the new OWNER/NAME for the restored model",
        "Restored 1 version of nlp/second.",
      ])
    try server.stop()
  }

  @Test func longNamesStayWithinTheirBoxes() throws {
    let long = String(repeating: "long", count: 30)
    let seen = try browse(
      "entry=nlp/m&model.version=\(long)",
      """
      await enter('\(token(isLimited: false))')
      await post('/api/models/nlp/m/branch/\(long)', { startingPoint: 'v1' })
      document.body.style.width = '390px'
      await until(() => button('Roll back long'))
      const spills = (selector) =>
        [...document.querySelectorAll(selector)].filter((box) => box.scrollWidth > box.clientWidth + 1).length
      seen.push(spills('body, #model-side .card, #branches button'))
      location.hash = '#collection=models'
      await until(() => /longlong/.test(text('#list')))
      seen.push(spills('#list .branches, #list .chips, #list .chip, #list .chip .soft'))
      """)
    #expect(seen == ["0", "0"])
    try server.stop()
  }

  @Test func signInCanBeCancelledWhereReadingNeedsNoToken() throws {
    let seen = try browse(
      "entry=nlp/m",
      """
      await until(() => !$('sign-in').hidden)
      const escape = () => $('token').dispatchEvent(new KeyboardEvent('keydown', { key: 'Escape', bubbles: true }))
      for (const cancel of [() => $('stay-out').click(), escape]) {
        $('sign-in').click(); seen.push(isInView('#stay-out'))
        cancel(); seen.push($('gate').hidden, $('sign-in').hidden, place().get('entry'))
      }
      """)
    #expect(seen == ["true", "true", "false", "nlp/m", "true", "true", "false", "nlp/m"])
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
