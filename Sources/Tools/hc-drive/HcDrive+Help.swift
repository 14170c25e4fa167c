import ToolKit

extension HcDrive: ToolHelp {
  static let examples = [
    "": """
    Publish the folder tiny as the model acme/tiny:
      hc-drive publish tiny acme/tiny
    Download the model into a folder:
      hc-drive get model:acme/tiny --output download
    """,
    "publish": """
    Publish the folder tiny as the model acme/tiny:
      hc-drive publish tiny acme/tiny
    Tag the version, and leave out log files:
      hc-drive publish tiny acme/tiny --tag v2 -m 'More data' --exclude '*.log'
    """,
    "get": #"""
    Download a model into a folder:
      hc-drive get model:acme/tiny --output download
    Let an identity read, and download one file of v1 from another node:
      registry-admin grant ann --right read \
        --key "$(rpc-call --make-identity ann.key)"
      hc-drive get model:acme/tiny@v1 config.json --store cache \
        --server "$(registry-admin key server)@127.0.0.1:9001" \
        --identity ann.key
    """#,
    "ls": """
    List all files of a model, with their sizes:
      hc-drive ls -lR model:acme/tiny
    List the drives in the store:
      hc-drive ls
    """,
    "versions": """
    List the versions of acme/tiny, with their branches and tags:
      hc-drive versions acme/tiny
    """,
    "tag": """
    Point the branch production at the version v1:
      hc-drive tag acme/tiny v1 production
    Give the current version of main the permanent tag v2:
      hc-drive tag --fixed acme/tiny main v2
    """,
    "cat": """
    Print a file of a model:
      hc-drive cat model:acme/tiny config.json
    Save the first 1024 bytes of a file:
      hc-drive cat --range ..1024 model:acme/tiny weights.bin >header
    """,
    "info": """
    Show the drive named assets:
      hc-drive info assets
    """,
    "diff": """
    List the files of a model that differ between v1 and main:
      hc-drive diff model:acme/tiny v1 main
    """,
    "verify": """
    Check that the folder tiny is exactly the version v1:
      hc-drive verify model:acme/tiny@v1 tiny
    Check a stored drive for damage:
      hc-drive verify assets
    """,
    "pin": """
    Publish the drive assets as the model acme/assets:
      hc-drive pin acme/assets assets --tag v1
    """,
    "delete": """
    Preview deleting a model with all its versions:
      hc-drive delete --dry-run acme/tiny
    Delete only the version v1:
      hc-drive delete acme/tiny@v1
    """,
    "mirror": #"""
    Fetch a model from Hugging Face, without its ONNX files:
      hc-drive mirror --upstream https://huggingface.co --exclude onnx/ \
        openai-community/gpt2
    """#,
    "prune": """
    Preview pruning a model, keeping at least its last five versions:
      hc-drive prune --dry-run --keep-last 5 acme/tiny
    Delete the versions that have had no branch or tag for 30 days:
      hc-drive prune --older-than 30d acme/tiny
    """,
    "trash": """
    List what is in the trash:
      hc-drive trash
    Remove a deleted model for good:
      hc-drive trash --empty acme/tiny
    """,
    "undelete": """
    Restore a model that was deleted by mistake:
      hc-drive undelete acme/tiny
    """,
    "create": """
    Create a drive named photos:
      hc-drive create photos
    """,
    "import": """
    Copy the folder tiny into the drive assets:
      hc-drive import tiny assets
    Preview an import that also removes files which the folder lacks:
      hc-drive import --delete --dry-run tiny assets
    """,
    "put": """
    Write notes.txt in the drive assets:
      echo 'Trained on Monday' | hc-drive put assets notes.txt
    """,
    "ln": """
    In the drive assets, make latest.bin a link to weights.bin:
      hc-drive ln assets weights.bin latest.bin
    """,
    "rm": """
    Remove a file from the drive assets:
      hc-drive rm assets weights.bin
    """,
    "free": """
    See how much space the earlier versions of assets take, then free it:
      hc-drive free --dry-run assets
      hc-drive free assets
    """,
    "serve": """
    Offer the drive assets to peers that know its key:
      hc-drive serve --listen 127.0.0.1:9002 assets
    """,
  ]

  static func optionGroups(of verb: String) -> KeyValuePairs<String, String> {
    switch verb {
    case "serve": [:]
    default:
      [
        "Store and output": "--store --sync --encryption-key --json --hex",
        "Using other nodes": "--server --peer --identity --base --system --view --dht --timeout",
      ]
    }
  }
}
