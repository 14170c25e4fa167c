import NodeToolKit
import ToolKit

extension HcLog: ToolHelp {
  static let examples = [
    "": """
    Create a log, append a line, and read it back:
      hc-log create notes
      echo hello | hc-log append notes
      hc-log cat notes
    """,
    "create": """
    Create a log named notes:
      hc-log create notes
    """,
    "append": """
    Append a line to the log events:
      echo 'server started' | hc-log append events
    Append a whole file as one block:
      hc-log append --whole events orders.csv
    """,
    "cat": """
    Print the last ten blocks of the log events:
      hc-log cat events --tail 10
    Print blocks 3 to 6 as JSON:
      hc-log cat events --range 3..7 --json
    """,
    "ls": """
    List the logs in the default store:
      hc-log ls
    """,
    "replicate": #"""
    Offer the log events; this prints the KEY@ADDRESS for a peer's --connect:
      hc-log replicate --live --listen 127.0.0.1:9002 events
    Let an identity read a running node, and copy all logs of the node's base:
      registry-admin grant ann --right read \
        --key "$(rpc-call --make-identity ann.key)"
      hc-log replicate --store copy --whole-base "$(registry-admin key base)" \
        --connect "$(registry-admin key server)@127.0.0.1:9001" \
        --identity ann.key
    Download only the node's view, into the store mirror:
      hc-log replicate --store mirror "$(registry-admin key view)" \
        --connect "$(registry-admin key server)@127.0.0.1:9001" \
        --identity ann.key
    """#,
    "info": """
    Show the log events:
      hc-log info events
    """,
    "verify": """
    Check all logs in the store:
      hc-log verify
    """,
    "proof": #"""
    Prove block 3 of the log events:
      hc-log proof events 3 >block.proof
    Check the proof against the log's key:
      hc-log proof --check block.proof \
        --key "$(hc-log info events --json | jq -r .key)"
    """#,
    "export": """
    Save the log events in an archive:
      hc-log export events --output events.hca
    """,
    "import": """
    Add the logs of an archive to the store mirror:
      hc-log import --store mirror events.hca
    """,
    "stream": """
    Turn binary frames into lines of JSON:
      hc-log cat --json --frames events | hc-log stream
    """,
    "truncate": """
    Preview keeping only the first five blocks of events, then do it:
      hc-log truncate --dry-run events 5
      hc-log truncate events 5
    """,
    "clear": """
    Preview deleting the first five blocks of events:
      hc-log clear --dry-run events ..5
    Delete damaged blocks, so that peers can send them again:
      hc-log clear --damaged
    """,
    "confirm": """
    List the logs that wait for a confirmation:
      hc-log confirm
    Allow writes to events again, once you know that no peer has newer blocks:
      hc-log confirm events
    """,
  ]

  static func optionGroups(of verb: String) -> KeyValuePairs<String, String> {
    switch verb {
    case "replicate":
      [
        "Options": "--listen --connect --live --download --allow --timeout",
        "Connections": "--dht --dht-port --identity --ephemeral --stdio --initiator",
        "Store and output": "--store --sync --json --hex --ready-fd",
        "Backups and history of a node": NodeSetting.names(in: .backups),
        "Access control of a node": "--rights " + NodeSetting.names(in: .access),
        "As a stage of a node": "--base " + NodeSetting.names(in: .common, .files, .cluster, .tuning, .service),
      ]
    default:
      [
        "Store": "--store --sync --archive"
      ]
    }
  }
}
