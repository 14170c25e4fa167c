extension Page {
  /// All texts from the database and its schema go into the page as text nodes, never as markup.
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
      return "#" + (String(next) || "view=records");
    }
    // The name of a field's filter in the address.
    const slot = (field) => /^(view|collection|entry|search|index|reverse)$/.test(field) ? "eq." + field : field;

    // MARK: The schema, which can change while the page is open

    let schema = null;
    let collections = [];
    let current = null;

    let describing = null;

    // A node that has just joined answers when it knows its schema. Returns whether that is a new one.
    const describe = () => describing ??= get("/schema").then(adopt).finally(() => { describing = null; });

    function adopt(found) {
      if (JSON.stringify(found) === JSON.stringify(schema)) return false;
      schema = found;
      const fullName = (thing) => thing.namespace ? "@" + thing.namespace + "/" + thing.name : thing.name;
      const types = new Map(schema.schema.schema.map((type) => [fullName(type), type]));
      const resolve = (name) => types.get(name)?.alias ? resolve(types.get(name).alias) : types.get(name) || { name };
      const isBytes = (field) => /^(fixed|buffer|raw)/.test(field.kind.name) && !field.kind.namespace;
      collections = schema.database.schema.filter((entry) => !entry.collection).map((entry) => {
        const indexes = schema.database.schema.filter((index) => index.collection === fullName(entry));
        const fields = resolve(entry.schema).fields.map((field) => ({ ...field, kind: resolve(field.type) }));
        const indexed = [...(entry.key.length > 1 ? entry.key : []), ...indexes.flatMap((index) => index.key)];
        const rank = (field) => entry.key.includes(field.name) ? entry.key.indexOf(field.name) - entry.key.length
          : isBytes(field) ? 2 : indexed.includes(field.name) ? 0 : 1;
        const columns = fields.map((field) => ({ ...field, isBytes: isBytes(field) }))
          .sort((a, b) => rank(a) - rank(b));
        return {
          name: entry.name, path: "/@" + [entry.namespace, entry.name].map(encodeURIComponent).join("/"),
          key: entry.key, indexes, columns, filters: columns.filter((field) => indexed.includes(field.name)),
          ...(schema.version === 0 ? models : { title: entry.name, noun: "record", sections: async () => [] }),
        };
      });
      document.title = $("title").textContent = schema.version === 0 ? "Registry" : schema.name;
      current = null;
      return true;
    }

    // A value as filters and paths take it, and as people read it.
    const plain = (value) => typeof value === "string" ? value : JSON.stringify(value) ?? "";
    const member = (record, name) => Object.hasOwn(record, name) ? record[name] : undefined;
    function text(record, field) {
      const value = member(record, field.name);
      if (typeof value !== "number") return plain(value);
      if (field.kind.enum) return field.kind.enum[value - field.kind.offset]?.key ?? plain(value);
      return field.kind.name === "date" && !field.kind.namespace && new Date(value).toJSON() || plain(value);
    }

    // The key of a record in the address, and its fields.
    function identify(record) {
      const parts = current.key.map((name) => plain(record[name]));
      return parts.length === 1 && /^[^[]/.test(parts[0]) ? parts[0] : JSON.stringify(parts);
    }
    function keyParts(name) {
      try {
        return name.startsWith("[") ? JSON.parse(name).map(plain) : [name];
      } catch {
        return [name];
      }
    }

    // MARK: The records of a collection

    let listing = new AbortController();
    let shown = [];
    let next = null;
    let query = null;

    function choose(collection) {
      current = collection;
      [shown, next, query, shownState] = [[], null, null, ""];
      $("fields").replaceChildren(...current.filters.flatMap((field, number) => {
        const input = make("input", { name: slot(field.name), placeholder: field.name, ariaLabel: field.name,
          autocomplete: "off", spellcheck: false });
        input.setAttribute("list", "values-" + number);
        return [input, make("datalist", { id: "values-" + number })];
      }));
      $("none").textContent = "No " + current.noun + " matches.";
      draw();
      $("none").hidden = true;
    }

    const inputs = () => [$("search"), ...$("fields").querySelectorAll("input")];

    function selection() {
      const now = place();
      const names = [...["search", "index", "reverse"].map((name) => [name, name]),
        ...current.filters.map((field) => ["eq." + field.name, slot(field.name)])];
      return new URLSearchParams(names.map(([name, from]) => [name, now.get(from)]).filter(([, value]) => value));
    }

    async function list(continues, keeps) {
      listing.abort();
      listing = new AbortController();
      const parameters = selection();
      parameters.set("limit", keeps ? Math.min(1000, Math.max(50, shown.length)) : 50);
      if (continues) parameters.set("after", JSON.stringify(next));
      try {
        const page = await get(current.path + "?" + parameters, listing.signal);
        const known = new Set(shown.map((record) => JSON.stringify(record)));
        const fresh = keeps ? page.records.filter((record) => !known.has(JSON.stringify(record))) : [];
        shown = continues ? shown.concat(page.records) : page.records;
        next = page.next;
        draw(new Set(fresh));
        tell();
      } catch (error) {
        // Records that stayed would seem to pass the filter.
        if (error.code && !continues) {
          [shown, next] = [[], null];
          draw();
          $("none").hidden = true;
        }
        tell(error);
      }
    }

    // The title of a column. It sorts when the key or an index begins with its field.
    function heading(field) {
      const index = field.name === current.key[0] ? ""
        : current.indexes.find((index) => index.key[0] === field.name)?.name;
      if (index === undefined) return make("th", {}, field.name);
      const isChosen = index === (place().get("index") || "");
      const isReversed = isChosen && place().has("reverse");
      // For a filter, the node may choose an index that sorts by another field next.
      const isSure = index || !current.indexes.some(({ key }) => key.length > 1 && place().has(slot(key[0])));
      return make("th", { ariaSort: isChosen && isSure ? isReversed ? "descending" : "ascending" : null },
        make("a", { href: link({ index, reverse: isChosen && !isReversed ? "true" : "" }) }, field.name));
    }

    function draw(fresh = new Set()) {
      const open = place().get("entry");
      const focused = document.activeElement?.dataset?.name;
      $("columns").replaceChildren(...current.columns.map(heading));
      $("list").replaceChildren(...shown.map((record) => {
        const name = identify(record);
        const anchor = make("a", { href: link({ entry: name }) }, text(record, current.columns[0]) || "(empty)");
        anchor.dataset.name = name;
        const cells = current.columns.map((field, number) => make("td",
          { className: field.isBytes ? "key" : "", dir: "auto" }, number ? text(record, field).slice(0, 200) : anchor));
        const onclick = (event) => { if (event.target !== anchor && getSelection().isCollapsed) anchor.click(); };
        const className = fresh.has(record) ? "fresh" : "";
        return make("tr", { className, ariaCurrent: name === open, onclick }, ...cells);
      }));
      if (focused !== undefined) focusRow(focused, { preventScroll: true });
      $("table").hidden = !shown.length;
      $("none").hidden = shown.length > 0 || Boolean(next);
      $("more").hidden = !next;
      current.filters.forEach((field, number) => suggest($("values-" + number), field));
    }

    const rows = () => [...$("list").querySelectorAll("a")];
    const focusRow = (name, how) => rows().find((row) => row.dataset.name === name)?.focus(how);

    function suggest(options, field) {
      const known = new Set([...options.children].map((option) => option.value));
      for (const record of shown) if (text(record, field)) known.add(text(record, field));
      if (known.size > options.children.length) {
        options.replaceChildren(...[...known].sort().slice(0, 500).map((value) => make("option", { value })));
      }
    }

    let typing;
    $("filters").addEventListener("input", () => {
      clearTimeout(typing);
      typing = setTimeout(() => {
        const values = Object.fromEntries(inputs().map((input) => [input.name, input.value.trim()]));
        history.replaceState(null, "", link({ ...values, entry: "" }));
        show();
      }, 150);
    });
    $("filters").addEventListener("submit", (event) => event.preventDefault());
    $("more").addEventListener("click", () => list(true));

    // MARK: One record

    let shownEntry = null;
    let shownState = "";
    let listOffset = 0;
    const note = (words) => make("p", { className: "soft" }, words);

    async function detail(name) {
      const isNew = shownEntry !== name;
      // On a phone the record takes the place of the list, which would forget how far it was scrolled.
      const wasListHidden = !$("finder").offsetParent;
      if (!wasListHidden) listOffset = scrollY;
      shownEntry = name;
      if (isNew) shownState = "";
      $("records").classList.toggle("split", name !== null);
      if (name === null) {
        $("entry").hidden = true;
        if (wasListHidden) scrollTo(0, listOffset);
        return;
      }
      const collection = current;
      const key = keyParts(name);
      // A browser would take the keys . and .. in a path for folders.
      const segment = (part) => (/^\.{1,2}$/.test(part) ? "=" : "") + encodeURIComponent(part);
      const path = [collection.path, ...key.map(segment)].join("/");
      const [record, past] = await Promise.all(
        [path, path + "/history"].map((path) => get(path).catch((error) => error)));
      const sections = record instanceof Error ? [] : await collection.sections(record);
      // Drawing the same again would drop the focus and the selection.
      const state = JSON.stringify([record, past.changes, sections.map((part) => part.textContent), location.hash]);
      if (shownEntry !== name || collection !== current || state === shownState) return;
      shownState = state;
      const back = make("a", { href: link({ entry: "" }) }, "Close");
      const parts = [make("div", { className: "bar" }, make("h2", { dir: "auto" }, key.join(" / ")), back)];
      if (record instanceof Error) {
        const isMissing = record.code === "NO_SUCH_RECORD";
        parts.push(note(isMissing ? "There is no such " + current.noun + " now." : record.message));
      } else {
        const all = Object.fromEntries([...inputs().map((input) => [input.name, ""]), ["entry", ""]]);
        parts.push(table(current.columns.map((field) => {
          const [value, className] = [text(record, field), field.isBytes ? "key" : ""];
          const href = current.filters.includes(field) && link({ ...all, [slot(field.name)]: value });
          return [field.name, value && make(href ? "a" : "span", { href, className }, value)];
        })), ...sections);
      }
      if (!(past instanceof Error)) {
        parts.push(make("h3", {}, "History"), make("ol", {}, ...past.changes.map((change, index) => {
          return make("li", {}, ...difference(change, past.changes[index + 1], past.next));
        })));
        if (past.next) parts.push(note("Older changes are not shown."));
      }
      $("entry").replaceChildren(...parts);
      $("entry").hidden = false;
      if (isNew) $("entry").focus({ preventScroll: true });
    }

    // Titles and values; those without a value are left out.
    function table(pairs) {
      return make("dl", {}, ...pairs.filter(([, value]) => value).flatMap(([title, value]) =>
        [make("dt", {}, title), make("dd", { dir: "auto" }, value)]));
    }

    // What a change did, compared with the one before it.
    function difference(change, before, hasOlder) {
      const block = make("span", { className: "soft" }, "block " + change.seq + ": ");
      if (change.op === "del") return [block, "deleted"];
      if (!before || before.op === "del") return [block, !before && hasOlder ? "stored" : "created"];
      const changed = current.columns.filter((field) => text(change.value, field) !== text(before.value, field));
      return [block, changed.length ? "changed" : "stored again", ...changed.map((field) => make("div", {},
        field.name + " ", make("del", { dir: "auto" }, text(before.value, field) || "none"), " → ",
        make("ins", { dir: "auto" }, text(change.value, field) || "none")))];
    }

    // MARK: The registry: its records are models, and each has files

    const models = {
      title: "Models", noun: "model",
      sections: async ({ driveKey }) =>
        [make("h3", {}, "Files"), ...files(await get("/drives/" + driveKey).catch((error) => error), driveKey)],
    };

    function files(drive, key) {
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
            table(Object.entries({
              Log: log && log.length + " blocks" + (log.percent < 100 ? ", " + log.percent + " % are here" : ""),
              "Waits for": waits ? waits.map((wait) => named(wait.text)).join("; ") || "nothing" : "not known here",
              Awaited: owes.join(", "),
              "Its log": log?.role === "writer" && log.waits.map(named).join(", "),
              Program: node.software,
              Key: make("span", { className: "key" }, node.key),
            })));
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
        const label = (name) => 'hypertools_records{collection=' + JSON.stringify(name) + "} ";
        const line = current && text.split("\n").find((line) => line.startsWith(label(current.name)));
        const count = line && Number(line.split(" ").pop());
        const parts = line ? [count.toLocaleString() + " " + current.noun + (count === 1 ? "" : "s")] : [];
        if (value("view_unsigned_blocks") > 0) parts.push("the newest changes are not final yet");
        const problems = [...text.matchAll(/^hypertools_problems\{reason="(.*)"\}/gm)].map((found) => found[1]);
        if (problems.length) parts.push("the node needs help (" + problems.join(", ") + "): see Nodes");
        if (!isLive) parts.push("not connected");
        if (!isNaN(value("healthy"))) $("summary").textContent = parts.join(" · ");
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
        if (!current) return show();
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
      if (!schema) describe().then(show, tell);
      const now = place();
      const isNodes = now.get("view") === "nodes";
      const chosen = collections.find((collection) => collection.name === now.get("collection")) || collections[0];
      $("records").hidden = isNodes || !chosen;
      $("nodes").hidden = !isNodes;
      $("collections").replaceChildren(...collections.map((collection) => make("a", {
        href: "#" + new URLSearchParams({ collection: collection.name }),
        ariaCurrent: !isNodes && collection === chosen ? "page" : "false",
      }, collection.title)));
      $("to-nodes").ariaCurrent = isNodes ? "page" : "false";
      if (chosen && chosen !== current) {
        choose(chosen);
        summarise();
      }
      if (isNodes) return nodes();
      if (!chosen) return;
      for (const input of inputs()) if (document.activeElement !== input) input.value = now.get(input.name) || "";
      const wanted = String(selection());
      if (wanted !== query || !shown.length) list(false); else draw();
      query = wanted;
      detail(now.get("entry"));
    }

    // The keys: / searches, the arrows walk through the list, Escape closes a record.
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
    // Votes, signatures and the schema change no record, so no event tells of them.
    setInterval(() => {
      if (document.hidden) return;
      summarise();
      describe().then((isNew) => isNew && show(), () => {});
      if (place().get("view") === "nodes") nodes();
    }, 5000);
    show();
    follow();

    """#
}
