import Backups
import ToolKit

extension NewCluster {
  func warn() {
    if !keepsKey { Messages.warning("the backup has no secrets of a member, so the registry gets a new key") }
    if lostTrashCount > 0 { Messages.warning("the trash, with \(counted(lostTrashCount, "deletion")), is left behind") }
    if suspended.grantCount > 0 {
      Messages.warning(
        "\(counted(suspended.grantCount, "grant is", "grants are")) suspended, since the backup may lack revocations")
      Messages.hint(GrantsCommand.resumingHint)
    }
    if suspended.ruleCount > 0 {
      Messages.warning("\(counted(suspended.ruleCount, "retention rule is", "retention rules are")) suspended")
      Messages.hint(RetentionCommand.resumingHint)
    }
    completeness.warnOfFiles(in: "the new cluster", MessageReporter())
  }

  func advise(_ keys: Keys, _ options: OutputOptions) {
    Messages.hint(
      "the store is restored: start its node with \(here: "registry-admin start --listen ADDRESS"); further ones begin "
        + "with empty stores, and join by --cluster or else by an invitation"
    )
    Messages.hint(
      keepsKey
        ? "readers with --base follow if the indexers are those of the backup; "
          + "give JavaScript readers the view key \(options.text(keys.view))"
        : "give readers --base \(options.text(keys.base)), and JavaScript readers the view key \(options.text(keys.view)); "
          + "saved proofs hold only for the old key")
    Messages.hint(
      keepsKey
        ? "an old node keeps its data, and exchanges nothing with this one; for a drill, start this one without --dht and --peer"
        : "an old node that turns up has the old registry, and never mixes with this one: empty its store")
    guard keepsKey else { return }
    Messages.warning(
      "if a majority of the old indexers still runs, readers that reach them stay with the old cluster")
    Messages.hint("if the indexers have changed since the backup, give readers --system \(options.text(keys.system))")
    Messages.hint(
      "start member.js and reader.js with empty storage, and give their --system what \(here: "registry-admin key system") prints then"
    )
  }
}
