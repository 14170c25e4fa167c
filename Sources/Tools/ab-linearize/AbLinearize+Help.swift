import NodeToolKit
import ToolKit

extension AbLinearize: ToolHelp {
  static let examples = [
    "": """
    Draw the recent writes and votes of a database:
      ab-linearize graph --fold
    Find out which write to record 1 of the collection orders has won:
      ab-linearize explain --record orders 1
    """,
    "order": """
    Print the log entries of the database as text:
      ab-linearize order --text
    Print the log entries as JSON, with their operations and writers:
      ab-linearize order --decode
    """,
    "status": """
    Show what is not signed yet, and why:
      ab-linearize status
    Wait until everything is signed:
      ab-linearize status --wait-indexed --timeout 2m
    """,
    "conflicts": """
    List the writes that were lost, as after a partition:
      ab-linearize conflicts
    Save requests that repair the open conflicts, to review and send later:
      ab-linearize conflicts --requests >again.jsonl
    Save requests that dismiss all open conflicts without a repair:
      ab-linearize conflicts --dismissals >dismiss.jsonl
    """,
    "explain": """
    Find out which write to record 1 of the collection orders has won:
      ab-linearize explain --record orders 1
    Explain the place of the second log entry of the node named a:
      ab-linearize explain a:2
    """,
    "graph": """
    Draw an overview in the terminal:
      ab-linearize graph --fold
    Save 50 log entries as a picture:
      ab-linearize graph --limit 50 --format svg >graph.svg
    """,
    "follow": """
    Create a base in the store chat, append a value, and read the view:
      echo hello | ab-linearize follow --store chat --init --append --once
      hc-log cat --store chat base/view
    """,
    "append": """
    Append to the log ben, after everything that ann and ben have written:
      ab-linearize append --input ann --input ben --local-input ben 'Hello, Ann'
    """,
    "view": """
    Print the values of the logs ann and ben in one order:
      ab-linearize view --input ann --input ben --text
    """,
    "read": """
    Print what is new in the logs ann and ben since the last run:
      ab-linearize read --input ann --input ben --checkpoint seen --text
    """,
    "causal": """
    Print the ten newest log entries of the logs ann and ben:
      ab-linearize causal --input ann --input ben --limit 10 --text
    """,
    "clock": """
    Print the lengths of the logs ann and ben:
      ab-linearize clock --input ann --input ben
    """,
  ]

  static func optionGroups(of verb: String) -> KeyValuePairs<String, String> {
    [
      "Output": "--text --json --frames --hex",
      "Choosing the logs":
        "--store --input --stdin --archive --namespace --base --indexer --freeze --encryption-key --sync",
      "Building views with a program": "--apply --view --apply-timeout --check-deterministic",
      "Running as a service": "--ready-fd --without " + NodeSetting.names(in: .tuning),
    ]
  }
}
