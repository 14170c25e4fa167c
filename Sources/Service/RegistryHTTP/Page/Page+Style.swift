extension Page {
  static let style = #"""

    :root {
      --back: #f6f7f9; --card: #fff; --text: #1b1f26; --soft: #5d6673; --line: #dfe3e8; --accent: #2259c4;
      --tint: #e8effc; --good: #137a52; --bad: #b3261e; --warm: #8a5a00;
      --mono: ui-monospace, SFMono-Regular, Menlo, Consolas, "DejaVu Sans Mono", monospace;
    }
    @media (prefers-color-scheme: dark) {
      :root {
        --back: #14171c; --card: #1c2027; --text: #e6e9ee; --soft: #9aa4b2; --line: #2e343e; --accent: #8db4ff;
        --tint: #24314a; --good: #5fd0a0; --bad: #ff9a91; --warm: #f0c268;
      }
    }
    * { box-sizing: border-box; }
    [hidden] { display: none !important; }
    body {
      margin: 0; background: var(--back); color: var(--text);
      font: 1rem/1.45 system-ui, -apple-system, "Segoe UI", Roboto, "Noto Sans", "DejaVu Sans", sans-serif;
    }
    a { color: var(--accent); text-decoration: none; }
    a:hover { text-decoration: underline; }
    :focus-visible { outline: 2px solid var(--accent); outline-offset: 2px; border-radius: 4px; }
    header {
      display: flex; flex-wrap: wrap; align-items: center; gap: .25rem 1rem; padding: .6rem 1rem;
      background: var(--card); border-bottom: 1px solid var(--line); position: sticky; top: 0; z-index: 2;
    }
    h1 { margin: 0; font-size: 1.1rem; }
    h1 a { color: inherit; }
    h2 { margin: 0; font-size: 1.25rem; overflow-wrap: anywhere; }
    h3 { margin: 1.5rem 0 .5rem; font-size: .95rem; color: var(--soft); }
    #summary { margin: 0; color: var(--soft); font-size: .9rem; flex: 1; min-width: 12rem; }
    nav { display: flex; flex-wrap: wrap; gap: .25rem; }
    #collections, #fields { display: contents; }
    nav a { padding: .35rem .8rem; border-radius: 99px; }
    nav a[aria-current="page"] { background: var(--tint); font-weight: 600; }
    #notice { margin: 0; padding: .6rem 1rem; color: var(--bad); background: var(--card);
      border-bottom: 1px solid var(--line); }
    input, button {
      font: inherit; color: inherit; background: var(--card); border: 1px solid var(--line); border-radius: 8px;
      padding: .5rem .75rem; min-width: 0;
    }
    button { cursor: pointer; color: var(--accent); }
    #gate { display: flex; flex-wrap: wrap; gap: .5rem; align-items: center; padding: 1rem; }
    main { max-width: 76rem; margin: 0 auto; padding: 1rem; }
    #records { display: grid; grid-template-columns: minmax(0, 1fr); gap: 1.25rem; align-items: start; }
    #filters { display: flex; flex-wrap: wrap; gap: .5rem; margin-bottom: .75rem; }
    #filters input { flex: 1 1 6rem; width: 0; }
    #filters #search { flex: 2 1 12rem; }
    ul { list-style: none; margin: 0; padding: 0; }
    #table { background: var(--card); border: 1px solid var(--line); border-radius: 10px; overflow-x: auto; }
    table { width: 100%; border-collapse: collapse; }
    th, td { padding: .5rem .9rem; max-width: 20rem; text-align: left; overflow: hidden; white-space: nowrap;
      text-overflow: ellipsis; }
    th { color: var(--soft); font-size: .85rem; }
    th[aria-sort="ascending"]::after { content: " ↑"; }
    th[aria-sort="descending"]::after { content: " ↓"; }
    td { border-top: 1px solid var(--line); }
    td.key { max-width: 8rem; color: var(--soft); }
    #list tr { cursor: pointer; }
    #list tr:hover, #list tr[aria-current="true"] { background: var(--tint); }
    #list tr[aria-current="true"] td:first-child { box-shadow: inset 3px 0 var(--accent); }
    #list a { color: inherit; font-weight: 600; }
    .fresh { animation: fresh 2s; }
    @keyframes fresh { from { background: var(--tint); } }
    #more { display: block; margin: .75rem auto; }
    #none { color: var(--soft); text-align: center; padding: 2rem 0; }
    article, .card { background: var(--card); border: 1px solid var(--line); border-radius: 10px; padding: 1rem; }
    article:focus-visible { outline: none; border-radius: 10px; }
    dl { display: grid; grid-template-columns: max-content minmax(0, 1fr); gap: .4rem 1rem; margin: 1rem 0 0; }
    dt { color: var(--soft); }
    dd { margin: 0; overflow-wrap: anywhere; white-space: pre-wrap; }
    code, .key { font-family: var(--mono); font-size: .85em; overflow-wrap: anywhere; }
    ol { margin: 0; padding: 0; list-style: none; }
    ol li { padding: .5rem 0; border-top: 1px solid var(--line); overflow-wrap: anywhere; }
    del { color: var(--soft); }
    ins { text-decoration: none; color: var(--good); }
    .soft { color: var(--soft); }
    .bar { display: flex; justify-content: space-between; gap: 1rem; align-items: start; }
    .files { list-style: none; margin: 0; padding: 0; }
    .files li { display: flex; justify-content: space-between; gap: 1rem; overflow-wrap: anywhere; }
    .files .soft { white-space: nowrap; }
    #waits { margin-bottom: 1rem; }
    #waits p { margin: .3rem 0 0; overflow-wrap: anywhere; }
    #members { display: grid; grid-template-columns: repeat(auto-fill, minmax(min(20rem, 100%), 1fr)); gap: 1rem; }
    figure { margin: 1rem 0 0; background: var(--card); border: 1px solid var(--line); border-radius: 10px;
      padding: 1rem; }
    figure div { overflow-x: auto; }
    figcaption { font-weight: 600; margin-bottom: .5rem; }
    .state { font-size: .85rem; font-weight: 600; white-space: nowrap; }
    .up { color: var(--good); } .silent { color: var(--bad); } .checking, .unknown { color: var(--warm); }
    @media (min-width: 56rem) {
      #records.split { grid-template-columns: minmax(0, 1fr) minmax(0, 1fr); }
      article { position: sticky; top: 4.5rem; max-height: calc(100vh - 5.5rem); overflow: auto; }
    }
    @media (max-width: 55.99rem) {
      #records.split #finder { display: none; }
    }
    @media (max-width: 34rem) {
      #filters #search { flex-basis: 100%; }
      main { padding: .75rem; }
      dl { grid-template-columns: minmax(0, 1fr); gap: 0; }
      dd { margin-bottom: .6rem; }
    }
    @media (prefers-reduced-motion: reduce) { .fresh { animation: none; } }

    """#
}
