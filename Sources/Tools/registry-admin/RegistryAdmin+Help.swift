import ToolKit

extension RegistryAdmin: ToolHelp {
  static let examples = [
    "": """
    Start a node, print a token for its web UI, check the node, and stop it:
      registry-admin start --listen 127.0.0.1:9001 --http 127.0.0.1:8080
      registry-admin grant me --right read
      registry-admin status
      registry-admin stop
    """,
    "start": #"""
    Start a node with a web UI, and a second one that joins it:
      registry-admin start --listen 127.0.0.1:9001 --http 127.0.0.1:8080
      registry-admin start --store b --listen 127.0.0.1:9002 \
        --join "$(registry-admin invite)"
    Restart the first one with its saved options, but without the web UI:
      registry-admin stop
      registry-admin start --without http
    """#,
    "stop": """
    Stop the node:
      registry-admin stop
    """,
    "run": #"""
    Start a node that stores models and has a web UI:
      registry-admin run --listen 127.0.0.1:9001 --http 127.0.0.1:8080 --drives
    In another terminal, add a second node, which writes but does not vote:
      registry-admin run --store b --name b --listen 127.0.0.1:9002 --drives \
        --join "$(registry-admin invite --no-vote)"
    """#,
    "options": """
    Show the saved options, and those of the last run:
      registry-admin options
    Turn on the audit log from the next start on:
      registry-admin options --write-log audit.ndjson
    """,
    "status": """
    Show the state of the node:
      registry-admin status
    Check its health from a monitoring script:
      registry-admin status --check --json
    """,
    "invite": """
    Invite a voting node, and start it with the invitation:
      registry-admin invite --expires 1h >invitation
      registry-admin start --store b --listen 127.0.0.1:9002 --join-file invitation
    See which invitations have been used:
      registry-admin invite --list
    """,
    "backup": """
    Back up the data:
      registry-admin backup node.backup
    Include the node's secret keys; keep this file private:
      registry-admin backup --with-secrets full.backup
    Add a snapshot to a repository, and keep those of the last 30 days:
      registry-admin backup --repository backups --keep-within 30d
    """,
    "repair": """
    See what a partition has lost, and bring it back:
      registry-admin repair --dry-run
      registry-admin repair
    Give up the writes that are left:
      registry-admin repair --dismiss
    """,
    "fetch-programs": """
    See which programs this node lacks, then install them:
      registry-admin fetch-programs --dry-run
      registry-admin fetch-programs
    """,
    "doctor": """
    Check everything, including each stored block:
      registry-admin doctor
    """,
    "init": """
    Create a registry of models in the default store:
      registry-admin init
    Create a database of your own in the folder shop:
      registry-admin init --store shop --schema shop.json
    Create a registry that everybody may read:
      registry-admin init --store open --public
    """,
    "key": """
    Print the key that identifies the database:
      registry-admin key base
    Print the key by which callers and peers know this node:
      registry-admin key server
    """,
    "schema": """
    Add a collection with the columns of a CSV file:
      registry-admin schema add orders.csv
    Print the current schema:
      registry-admin schema show
    """,
    "schema infer": """
    Derive a schema from a CSV file, and create a database with it:
      registry-admin schema infer --key id orders.csv >orders.json
      registry-admin init --store shop --schema orders.json
    """,
    "schema show": """
    Save the schema to a file for editing:
      registry-admin schema show >shop.json
    """,
    "schema set": """
    Check an edited schema file, then apply it:
      registry-admin schema set --dry-run shop.json
      registry-admin schema set shop.json
    """,
    "schema add": """
    Add the collection orders, then load its rows through the running node:
      registry-admin schema add --key id orders.csv
      rpc-call --batch put-orders <orders.csv
    """,
    "schema drop": """
    See what would be deleted, and drop the collection stock:
      registry-admin schema drop --dry-run stock
      registry-admin schema drop stock
    """,
    "schema export": """
    Write a JavaScript node into the folder js-node:
      registry-admin schema export js-node
    """,
    "schema openapi": """
    Save the OpenAPI description, for example to generate a client:
      registry-admin schema openapi >openapi.json
    """,
    "schema build": """
    Generate the files in the folder spec:
      registry-admin schema build --from shop.json spec
    """,
    "schema check": """
    Check that spec can read the data that was written with old-spec:
      registry-admin schema check spec --against old-spec
    """,
    "schema print": """
    Print the registry's collections and indexes:
      registry-admin schema print db.json
    """,
    "grant": #"""
    Print a token that may read and write below team/ for 90 days:
      registry-admin grant ci --right write:team/ --expires 90d
    Let the owner of an identity file read and write everything:
      registry-admin grant ann --right write \
        --key "$(rpc-call --make-identity ann.key)"
    """#,
    "grants": """
    See who may do what:
      registry-admin grants
    """,
    "revoke": """
    Grant a permission, and take it back:
      registry-admin grant guest --right read
      registry-admin revoke guest
    """,
    "retention": """
    Preview a rule that keeps the last 10 versions of some models, then set it:
      registry-admin retention team/checkpoints- --keep-last 10 --dry-run
      registry-admin retention team/checkpoints- --keep-last 10
    """,
    "privacy": """
    Show the current setting:
      registry-admin privacy
    Let everybody read:
      registry-admin privacy public
    Let only members and callers with a permission read:
      registry-admin privacy private
    """,
    "make-token": """
    Create a write token for ann, and add it to the file named permissions:
      registry-admin make-token --right write permissions ann
    Add a read-only token:
      registry-admin make-token --right read permissions dashboard
    """,
    "config": """
    See which store and server the tools use by default:
      registry-admin config
    """,
    "add-writer": """
    Add the node of the store d, by its local key:
      registry-admin add-writer "$(registry-admin key local --store d)"
    """,
    "remove-writer": """
    Check that the node named c can be removed, then remove it:
      registry-admin remove-writer --dry-run c
      registry-admin remove-writer c
    """,
    "rotate": """
    Preview replacing the lost node c with d, which joined without a vote:
      registry-admin rotate --dry-run c d
    Replace it:
      registry-admin rotate c d
    """,
    "confirm": """
    List the members that may not support all operations:
      registry-admin confirm
    """,
    "admin-add-writer": #"""
    Add the node of the store d, and start this node:
      registry-admin admin-add-writer "$(registry-admin key local --store d)" \
        -- --listen 127.0.0.1:9001
    """#,
    "restore": """
    Restore a backup as a new node, which can read but is not yet a member:
      registry-admin restore --store restored node.backup
    Start over from a backup after all nodes are lost for good:
      registry-admin restore --store new --new-cluster --force node.backup
    Restore the newest complete snapshot of a repository:
      registry-admin restore --store latest backups
    """,
    "snapshots": """
    List the snapshots of a repository:
      registry-admin snapshots backups
    """,
    "snapshots list": """
    Print one JSON object for each snapshot:
      registry-admin snapshots list --json backups
    """,
    "snapshots check": """
    Look for damage:
      registry-admin snapshots check backups
    """,
    "snapshots thin": """
    Delete the snapshots that are older than a week:
      registry-admin snapshots thin --keep-within 7d backups
    """,
    "adopt": """
    Make a store writable after moving it here from another disk:
      registry-admin adopt --store moved
    """,
    "recover-quorum": """
    Preview a recovery without the nodes b and c, which will never return:
      registry-admin recover-quorum --dry-run b c
    Recover without them:
      registry-admin recover-quorum b c
    """,
    "recompute": """
    Check whether the view needs to be recomputed, and can be:
      registry-admin recompute --dry-run
    """,
    "compact": """
    Preview deleting all but the last 10000 changes, then do it:
      registry-admin compact --keep-changes 10000 --dry-run
      registry-admin compact --keep-changes 10000
    """,
  ]

  static func optionGroups(of verb: String) -> KeyValuePairs<String, String> {
    switch verb {
    case "init", "run":
      [
        "Options": "--store --schema --public --private --sync",
        "Joining a cluster": "--join --join-file --cluster --cluster-secret --base --system",
        "Output": "--json --hex",
      ]
    case "schema add":
      [
        "Reading the table": "--type --spelling --missing --first-year --encoding --short-rows"
      ]
    default: [:]
    }
  }
}
