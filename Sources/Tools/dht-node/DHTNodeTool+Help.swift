import ToolKit

extension DHTNodeTool: ToolHelp {
  static let examples = [
    "": """
    Start a DHT on this machine:
      dht-node run --listen 127.0.0.1:9100
    In another terminal, check that it answers:
      dht-node ping 127.0.0.1:9100
    """,
    "run": """
    Start a DHT on this machine; for other machines, add --address:
      dht-node run --listen 127.0.0.1:9100
    In another terminal, add a second node:
      dht-node run --listen 127.0.0.1:9101 --dht 127.0.0.1:9100
    """,
    "ping": """
    Check that a DHT node answers:
      dht-node ping 127.0.0.1:9100
    """,
    "find": """
    Check that callers can find your node by its server key:
      dht-node find --dht 127.0.0.1:9100 "$(registry-admin key server)"
    """,
    "lookup": """
    List the nodes that announce your database:
      dht-node lookup --dht 127.0.0.1:9100 "$(registry-admin key base)"
    """,
  ]

  static func optionGroups(of verb: String) -> KeyValuePairs<String, String> { [:] }
}
