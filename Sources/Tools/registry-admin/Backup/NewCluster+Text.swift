import Backups
import ToolKit

extension NewCluster {
  func warn() {
    if !keepsKey {
      Messages.warning("the backup does not contain a member's secrets, so the restored registry gets a new key")
    }
    if lostTrashCount > 0 {
      Messages.warning(
        "the trash, which holds \(counted(lostTrashCount, "deletion")), is not restored to the new cluster")
    }
    if suspended.grantCount > 0 {
      Messages.warning(
        "\(counted(suspended.grantCount, "grant is", "grants are")) suspended, because "
          + "grants may have been revoked after the backup was made")
      Messages.hint(GrantsCommand.resumingHint)
    }
    if suspended.ruleCount > 0 {
      Messages.warning(
        "\(counted(suspended.ruleCount, "retention rule is", "retention rules are")) "
          + "suspended by the restore")
      Messages.hint(RetentionCommand.resumingHint)
    }
    completeness.warnOfFiles(in: "the new cluster", MessageReporter())
  }

  func advise(_ keys: Keys, _ options: OutputOptions) {
    Messages.hint(
      "the store is restored: start its node with \(here: "registry-admin start --listen ADDRESS"); start "
        + "further nodes with empty stores, and let them join with --cluster or an invitation"
    )
    Messages.hint(
      keepsKey
        ? "readers that use --base switch to the new cluster automatically, unless the indexers have changed "
          + "since the backup; JavaScript readers must be given the view key \(options.text(keys.view))"
        : "give readers --base \(options.text(keys.base)), and give JavaScript readers the view key "
          + "\(options.text(keys.view)); saved proofs are valid only for the old key")
    Messages.hint(
      keepsKey
        ? "nodes of the old cluster keep their data, and exchange none with this node; if you are only testing "
          + "the backup, give this node no --dht, --join or --peer, and add no members to it"
        : "if a node of the old cluster comes back, empty its store: it holds the "
          + "old registry, which never merges with the new one")
    guard keepsKey else { return }
    Messages.warning(
      "if a majority of the old indexers still runs, readers that reach them stay with the old cluster")
    Messages.hint("if the indexers have changed since the backup, give readers --system \(options.text(keys.system))")
    Messages.hint(
      "if you run member.js or reader.js from `registry-admin schema export`, restart them with empty storage "
        + "and with --system KEY; get the key just beforehand from \(here: "registry-admin key system")"
    )
  }
}
