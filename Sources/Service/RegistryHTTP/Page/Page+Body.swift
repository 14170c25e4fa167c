extension Page {
  static let body = #"""
    <!doctype html>
    <html lang="en">
    <head>
    <meta charset="utf-8">
    <meta name="viewport" content="width=device-width, initial-scale=1">
    <meta name="color-scheme" content="light dark">
    <title>Database</title>
    <link rel="icon" href="data:image/svg+xml,%3Csvg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'%3E%3Ccircle
     cx='4' cy='4' r='3' fill='%232f6fde'/%3E%3Ccircle cx='12' cy='8' r='3' fill='%2318a076'/%3E%3Ccircle cx='4' cy='12'
     r='3' fill='%232f6fde'/%3E%3C/svg%3E">
    <style>/*STYLE*/</style>
    </head>
    <body>
    <header>
      <h1><a id="title" href="#">Database</a></h1>
      <p id="summary" aria-live="polite"></p>
      <nav aria-label="Views">
        <span id="collections"></span>
        <a id="to-nodes" href="#view=nodes">Nodes</a>
      </nav>
    </header>
    <p id="notice" role="alert" hidden></p>
    <form id="gate" hidden>
      <label for="token">This server needs a token</label>
      <input id="token" type="password" autocomplete="off" required>
      <button>Continue</button>
    </form>
    <main id="records" hidden>
      <section id="finder" aria-label="Find records">
        <form id="filters" role="search">
          <input id="search" name="search" type="search" placeholder="Search" aria-label="Search" autocomplete="off"
           spellcheck="false">
          <span id="fields"></span>
        </form>
        <div id="table" hidden><table><thead><tr id="columns"></tr></thead><tbody id="list"></tbody></table></div>
        <p id="none" hidden></p>
        <button id="more" type="button" hidden>Show more</button>
      </section>
      <article id="entry" aria-label="Record" tabindex="-1" hidden></article>
    </main>
    <main id="nodes" hidden>
      <section id="waits" aria-label="What this node waits for"></section>
      <ul id="members" aria-label="Nodes"></ul>
      <figure hidden>
        <figcaption>The newest entries of all logs, and who has voted for what</figcaption>
        <div><img id="graph" alt="Graph of the newest entries"></div>
      </figure>
    </main>
    <noscript><p>This page needs JavaScript. <code>curl</code> does not: try <a href="schema">schema</a>.</p></noscript>
    <script>/*SCRIPT*/</script>
    </body>
    </html>

    """#
}
