import Backups
import ToolKit

extension NewCluster {
  func warn() {
    if !keepsKey {
      Messages.warning(
        "the restored registry gets a new key, because keeping the old key requires "
          + "a member's secrets, which this backup does not contain")
    }
    if lostTrashCount > 0 {
      Messages.warning(
        "the trash, which holds \(counted(lostTrashCount, "deletion")), is not restored to the new cluster")
    }
    if suspended.grantCount > 0 {
      Messages.warning(
        "\(counted(suspended.grantCount, "grant is", "grants are")) suspended as a "
          + "precaution, because the backup may contain grants that were later revoked")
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
        ? "give JavaScript readers the view key \(options.text(keys.view)); readers that use --base switch to "
          + "the new cluster automatically, unless the indexers have changed since the backup"
        : "give readers --base \(options.text(keys.base)), and give JavaScript readers the view key "
          + "\(options.text(keys.view)); proofs saved earlier can be verified only with the old base key")
    Messages.hint(
      keepsKey
        ? "nodes of the old cluster keep their data, and do not exchange data with this node; if you are only "
          + "testing the backup, keep this node isolated: add no members, and do not pass --dht, --join or --peer"
        : "if a node of the old cluster comes back, empty its store: it holds the "
          + "old registry, which never merges with the new one")
    guard keepsKey else { return }
    Messages.warning(
      "if a majority of the old indexers is still running, readers that "
        + "reach those nodes keep reading from the old cluster")
    Messages.hint("if the indexers have changed since the backup, give readers --system \(options.text(keys.system))")
    Messages.hint(
      "if you use the scripts member.js or reader.js from `registry-admin schema export`, get "
        + "the current system key with \(here: "registry-admin key system"), and then immediately "
        + "restart the scripts with empty storage and with --system KEY"
    )
  }
}
