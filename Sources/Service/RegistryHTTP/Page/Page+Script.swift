extension Page {
  /// All texts from the registry go into the page as text nodes, never as markup.
  static let script = #"""

    "use strict";
    const $ = (id) => document.getElementById(id);
    const pause = (time) => new Promise((done) => setTimeout(done, time));

    // An element with properties and children; texts stay texts.
    function make(tag, properties, ...children) {
      const element = Object.assign(document.createElement(tag), properties);
      element.append(...children.filter((child) => child !== null && child !== undefined));
      return element;
    }

    // MARK: Requests

    // A proxy may show the node below any path, and other nodes beside it.
    const root = location.origin + location.pathname.replace(/\/+$/, "");
    let token = sessionStorage.getItem("token " + root) || "";
    let admit = () => {};

    // Under a name that the node was not told, reading needs a token, too.
    const needsToken = async (reply) => reply.status === 401
      || reply.status === 403 && (await reply.clone().json().catch(() => ({}))).code === "FOREIGN_HOST";

    function ask(path, fields = {}, signal) {
      const headers = token ? { Authorization: "Bearer " + token, ...fields } : fields;
      return fetch(root + path, { headers, signal }).then(async (reply) => {
        if (await needsToken(reply)) {
          $("gate").hidden = false;
          if (headers.Authorization) $("token").labels[0].textContent = "The server does not know this token";
        }
        return reply;
      });
    }

    async function get(path, signal) {
      const reply = await ask(path, {}, signal);
      const body = await reply.json();
      if (!reply.ok) throw Object.assign(new Error(body.error), { code: body.code });
      return body;
    }

    function tell(error) {
      if (error && error.name === "AbortError") return;
      const isKnown = !error || error.code === "NOT_AUTHORIZED";
      $("notice").hidden = isKnown;
      $("notice").textContent = isKnown ? "" : error.code ? error.message : "The server does not answer.";
    }

    $("gate").addEventListener("submit", (event) => {
      event.preventDefault();
      // No token has other characters, and a browser would not send them.
      token = $("token").value.trim().replace(/[^!-~]/g, "?");
      sessionStorage.setItem("token " + root, token);
      $("gate").hidden = true;
      admit();
      show();
    });

    // MARK: Where the page is: everything is in the part of the address after #

    const place = () => new URLSearchParams(location.hash.slice(1));
    function link(changes) {
      const next = place();
      for (const [name, value] of Object.entries(changes)) value ? next.set(name, value) : next.delete(name);
      // A bare # would make the browser jump to the top.
      return "#" + (String(next) || "view=models");
    }
    const path = (name) => "/entries/" + encodeURIComponent(name);

    // MARK: Models

    const filters = ["search", "type", "owner"];
    let listing = new AbortController();
    let shown = [];
    let next = null;
    let query = null;

    async function list(continues, keeps) {
      listing.abort();
      listing = new AbortController();
      const now = place();
      const parameters = new URLSearchParams({ limit: keeps ? Math.min(1000, Math.max(50, shown.length)) : 50 });
      for (const name of filters) if (now.get(name)) parameters.set(name, now.get(name));
      if (continues) parameters.set("after", next);
      try {
        const page = await get("/entries?" + parameters, listing.signal);
        const known = new Map(shown.map((entry) => [entry.name, JSON.stringify(entry)]));
        const fresh = keeps ? page.entries.filter((entry) => known.get(entry.name) !== JSON.stringify(entry)) : [];
        shown = continues ? shown.concat(page.entries) : page.entries;
        next = page.next;
        draw(new Set(fresh.map((entry) => entry.name)));
        tell();
      } catch (error) {
        tell(error);
      }
    }

    function draw(fresh = new Set()) {
      const current = place().get("entry");
      const focused = document.activeElement?.dataset?.name;
      $("list").replaceChildren(...shown.map((entry) => {
        const about = [entry.owner, entry.description].filter(Boolean).join(" · ");
        const row = make("a", { href: link({ entry: entry.name }), dir: "auto" },
          make("span", { className: "name" }, entry.name), make("span", { className: "kind" }, entry.type),
          about ? make("span", { className: "about" }, about) : null);
        row.dataset.name = entry.name;
        if (entry.name === current) row.setAttribute("aria-current", "true");
        return make("li", { className: fresh.has(entry.name) ? "fresh" : "" }, row);
      }));
      if (focused !== undefined) focusRow(focused, { preventScroll: true });
      $("none").hidden = shown.length > 0 || Boolean(next);
      $("more").hidden = !next;
      suggest("types", "type");
      suggest("owners", "owner");
    }

    const rows = () => [...$("list").querySelectorAll("a")];
    const focusRow = (name, how) => rows().find((row) => row.dataset.name === name)?.focus(how);

    function suggest(id, field) {
      const known = new Set([...$(id).children].map((option) => option.value));
      for (const entry of shown) if (entry[field]) known.add(entry[field]);
      if (known.size > $(id).children.length) {
        $(id).replaceChildren(...[...known].sort().slice(0, 500).map((value) => make("option", { value })));
      }
    }

    let typing;
    $("filters").addEventListener("input", () => {
      clearTimeout(typing);
      typing = setTimeout(() => {
        const values = Object.fromEntries(filters.map((name) => [name, $(name).value.trim()]));
        history.replaceState(null, "", link({ ...values, entry: "" }));
        show();
      }, 150);
    });
    $("filters").addEventListener("submit", (event) => event.preventDefault());
    $("more").addEventListener("click", () => list(true));

    // MARK: One model

    let shownEntry = null;
    let shownState = "";
    let listOffset = 0;

    async function detail(name) {
      const isNew = shownEntry !== name;
      // On a phone the model takes the place of the list, which would forget how far it was scrolled.
      const wasListHidden = !$("finder").offsetParent;
      if (!wasListHidden) listOffset = scrollY;
      shownEntry = name;
      if (isNew) shownState = "";
      $("models").classList.toggle("split", name !== null);
      if (name === null) {
        $("entry").hidden = true;
        if (wasListHidden) scrollTo(0, listOffset);
        return;
      }
      const [entry, past] = await Promise.all([
        get(path(name)).catch((error) => error), get(path(name) + "/history").catch((error) => error),
      ]);
      const drive = entry.driveKey && await get("/drives/" + entry.driveKey).catch((error) => error);
      // Drawing the same again would drop the focus and the selection.
      const state = JSON.stringify([entry, past.changes, drive, location.hash]);
      if (shownEntry !== name || state === shownState) return;
      shownState = state;
      const back = make("a", { href: link({ entry: "" }) }, "Close");
      const parts = [make("div", { className: "bar" }, make("h2", { dir: "auto" }, name), back)];
      if (entry instanceof Error) {
        const text = entry.code === "NO_SUCH_ENTRY" ? "There is no model with this name now." : entry.message;
        parts.push(make("p", { className: "soft" }, text));
      } else {
        const all = { search: "", type: "", owner: "", entry: "" };
        parts.push(table({
          Type: make("a", { href: link({ ...all, type: entry.type }) }, entry.type),
          Owner: entry.owner && make("a", { href: link({ ...all, owner: entry.owner }) }, entry.owner),
          Description: entry.description,
          Drive: make("span", { className: "key" }, entry.driveKey),
        }), make("h3", {}, "Files"), ...files(drive, entry.driveKey));
      }
      if (!(past instanceof Error)) {
        parts.push(make("h3", {}, "History"), make("ol", {}, ...past.changes.map((change, index) => {
          return make("li", {}, ...difference(change, past.changes[index + 1]));
        })));
        if (past.next) parts.push(make("p", { className: "soft" }, "Older changes are not shown."));
      }
      $("entry").replaceChildren(...parts);
      $("entry").hidden = false;
      if (isNew) $("entry").focus({ preventScroll: true });
    }

    function files(drive, key) {
      const note = (text) => make("p", { className: "soft" }, text);
      const command = make("p", { className: "key" }, "hc-drive get " + key);
      if (drive instanceof Error) return [note("Not shown, because " + drive.message + "."), command];
      const list = make("ul", { className: "files" }, ...drive.files.map((file) => make("li", {},
        make("span", { dir: "auto" }, file.path.slice(1) + (file.link ? " → " + file.link : "")),
        make("span", { className: "soft" }, file.size === undefined ? "" : size(file.size)))));
      if (!drive.files.length) return [note("The drive is empty.")];
      return drive.next ? [list, note("More files are not shown."), command] : [list, command];
    }

    function size(bytes) {
      const step = Math.min(4, Math.floor(Math.log2(bytes || 1) / 10));
      return Number((bytes / 1024 ** step).toFixed(1)) + " " + ["B", "KiB", "MiB", "GiB", "TiB"][step];
    }

    // Titles and values; those without a value are left out.
    function table(values) {
      const filled = Object.entries(values).filter(([, value]) => value);
      return make("dl", {}, ...filled.flatMap(([title, value]) =>
        [make("dt", {}, title), make("dd", { dir: "auto" }, value)]));
    }

    // What a change did, compared with the one before it.
    function difference(change, before) {
      const block = make("span", { className: "soft" }, "block " + change.seq + ": ");
      if (change.op === "del") return [block, "deleted"];
      if (!before || before.op === "del") return [block, "created"];
      const fields = ["type", "owner", "description", "driveKey"];
      const changed = fields.filter((name) => change.value[name] !== before.value[name]);
      return [block, changed.length ? "changed" : "stored again", ...changed.map((name) => make("div", {}, name + " ",
        make("del", { dir: "auto" }, before.value[name] || "none"), " → ",
        make("ins", { dir: "auto" }, change.value[name] || "none")))];
    }

    // MARK: Nodes

    let drawnLengths = "";

    async function nodes() {
      try {
        const [status, { peers }] = await Promise.all([get("/status"), get("/peers")]);
        const members = status.nodes || [];
        const names = new Map(members.flatMap((node) => [[node.key, node.name], [node.rpcKey, node.name]]));
        const named = (text) => text.replace(/[a-z0-9]{52}/g, (key) => names.get(key) || key.slice(0, 8));
        const waiting = status.waiting || [];
        $("waits").replaceChildren(make("div", { className: "card" },
          make("strong", {}, waiting.length ? "This node waits for" : "This node waits for nothing"),
          ...waiting.map((wait) => make("p", {}, named(wait.text))),
          waiting.length ? null : make("p", { className: "soft" }, "Everything that it has is final and signed.")));
        if (status.problems?.length) {
          $("waits").prepend(make("div", { className: "card" }, make("strong", {}, "An operator must act"),
            ...status.problems.map((problem) => make("p", {}, named(problem.text)))));
        }
        const logs = new Map((status.logs || []).map((log) => [log.key, log]));
        const lengths = [...logs.values()].map((log) => log.length + "/" + log.percent).join();
        if (lengths !== drawnLengths) graph();
        drawnLengths = lengths;
        $("members").replaceChildren(...members.map((node) => {
          const log = logs.get(node.key);
          const isLocal = log?.role === "local";
          const silence = node.presence === "silent" && node.silence ? " for " + duration(node.silence) : "";
          const state = isLocal ? "this node" : node.presence + silence;
          const owes = waiting.filter((wait) => (wait.from || []).includes(node.key)).map((wait) => wait.reason);
          const waits = isLocal ? waiting : peers.find((peer) => peer.rpcKey === node.rpcKey)?.waiting;
          return make("li", { className: "card" },
            make("div", { className: "bar" },
              make("h2", {}, node.name || node.key.slice(0, 8)),
              make("span", { className: "state " + (isLocal ? "up" : node.presence) }, state)),
            table({
              Log: log && log.length + " blocks" + (log.percent < 100 ? ", " + log.percent + " % are here" : ""),
              "Waits for": waits ? waits.map((wait) => named(wait.text)).join("; ") || "nothing" : "not known here",
              Awaited: owes.join(", "),
              "Its log": log?.role === "writer" && log.waits.map(named).join(", "),
              Program: node.software,
              Key: make("span", { className: "key" }, node.key),
            }));
        }));
        tell();
      } catch (error) {
        tell(error);
      }
    }

    function duration(milliseconds) {
      const minutes = Math.round(milliseconds / 60000);
      if (minutes < 1) return Math.round(milliseconds / 1000) + " s";
      return minutes < 120 ? minutes + " min" : Math.round(minutes / 60) + " h";
    }

    // The drawing is an image, so that nothing in it can run.
    async function graph() {
      const reply = await ask("/graph").catch(() => null);
      const isDrawn = Boolean(reply?.ok);
      $("graph").closest("figure").hidden = !isDrawn;
      if (!isDrawn) return;
      URL.revokeObjectURL($("graph").src);
      $("graph").src = URL.createObjectURL(await reply.blob());
    }

    // MARK: The line at the top

    let isLive = false;

    async function summarise() {
      try {
        const text = await (await ask("/metrics")).text();
        const value = (name) => Number(text.match(new RegExp("^hypertools_" + name + " (.*)$", "m"))?.[1]);
        const count = value("entries");
        const parts = [count.toLocaleString() + (count === 1 ? " model" : " models")];
        if (value("view_unsigned_blocks") > 0) parts.push("the newest changes are not final yet");
        const problems = [...text.matchAll(/^hypertools_problems\{reason="(.*)"\}/gm)].map((found) => found[1]);
        if (problems.length) parts.push("the node needs help (" + problems.join(", ") + "): see Nodes");
        if (!isLive) parts.push("not connected");
        if (!isNaN(count)) $("summary").textContent = parts.join(" · ");
      } catch {
        $("summary").textContent = "not connected";
      }
    }

    // MARK: Changes as they happen

    let stream = null;
    let last = "";
    let changed = null;

    function refresh() {
      // Many changes at once cause one update.
      changed ??= setTimeout(() => {
        changed = null;
        summarise();
        if (place().get("view") === "nodes") return nodes();
        list(false, true);
        if (shownEntry !== null) detail(shownEntry);
      }, 400);
    }

    async function follow() {
      for (;;) {
        // A browser keeps only a few connections to a server, so pages in the background have none.
        while (document.hidden) await new Promise((done) => addEventListener("visibilitychange", done, { once: true }));
        try {
          stream = new AbortController();
          const reply = await ask("/changes", last ? { "Last-Event-ID": last } : {}, stream.signal);
          if (await needsToken(reply)) {
            await new Promise((done) => { admit = done; });
            continue;
          }
          if (!reply.ok) throw new Error("no changes");
          isLive = true;
          summarise();
          const reader = reply.body.pipeThrough(new TextDecoderStream()).getReader();
          let text = "";
          for (;;) {
            const { done, value } = await reader.read();
            if (done) break;
            const events = (text + value).split("\n\n");
            text = events.pop();
            for (const event of events) {
              last = event.match(/^id: (.*)$/m)?.[1] ?? last;
              if (/^data: /m.test(event)) refresh();
            }
          }
        } catch {
          // The loop tries again.
        }
        isLive = false;
        if (!document.hidden) summarise();
        await pause(1500);
      }
    }
    document.addEventListener("visibilitychange", () => { if (document.hidden) stream?.abort(); });

    // MARK: The views

    function show() {
      const now = place();
      const isNodes = now.get("view") === "nodes";
      $("models").hidden = isNodes;
      $("nodes").hidden = !isNodes;
      $("to-models").setAttribute("aria-current", isNodes ? "false" : "page");
      $("to-nodes").setAttribute("aria-current", isNodes ? "page" : "false");
      if (isNodes) return nodes();
      for (const name of filters) if (document.activeElement !== $(name)) $(name).value = now.get(name) || "";
      const wanted = filters.map((name) => now.get(name) || "").join("\n");
      if (wanted !== query || !shown.length) list(false); else draw();
      query = wanted;
      detail(now.get("entry"));
    }

    // The keys: / searches, the arrows walk through the list, Escape closes a model.
    document.addEventListener("keydown", (event) => {
      const isTyping = event.target.matches("input");
      if (event.key === "/" && !isTyping) {
        event.preventDefault();
        $("search").focus();
      } else if (event.key === "Escape" && shownEntry !== null) {
        const name = shownEntry;
        location.hash = link({ entry: "" });
        setTimeout(() => focusRow(name), 50);
      } else if (event.key === "ArrowDown" || event.key === "ArrowUp") {
        const index = rows().indexOf(document.activeElement);
        if (index < 0 && event.target !== $("search")) return;
        event.preventDefault();
        (rows()[index + (event.key === "ArrowDown" ? 1 : -1)] || $("search")).focus();
      }
    });
    addEventListener("hashchange", show);
    // Votes and signatures change no entry, so no event tells of them.
    setInterval(() => {
      if (document.hidden) return;
      summarise();
      if (place().get("view") === "nodes") nodes();
    }, 5000);
    show();
    follow();

    """#
}
