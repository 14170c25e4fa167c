@_exported public import RegistryCalls

/// # Registry
///
/// A registry of models that many writers maintain together: its types and operations, the database that results from
/// the ordered operations, and the rule that applies an operation to the database.
///
/// | part | what |
/// |---|---|
/// | ``RegistrySpecification`` | `schema.json`, `dispatch.json` and `db.json`, as text and compiled |
/// | ``Entry``, ``ListRequest``, ``Status`` … | the types as Swift structures, encoded as `Hyperschema` does |
/// | ``RegistryOperation`` | the operations that a writer appends to its log |
/// | ``RegistryView`` | the database: entries by name, drive, type and owner |
/// | ``RegistryApply`` | the rule: applies an operation to the view and the host |
///
/// ## The rule
///
/// * *add-writer* makes the key an indexer. *remove-writer* removes a writer, unless it is the last indexer.
/// * *put-entry* inserts the entry in a transaction of its own. An unchanged entry appends nothing to the view.
/// * *delete-entry* deletes by name. An unknown name appends nothing.
/// * *replace-indexers* continues with other indexers after the old ones are lost: see ``IndexerReplacement``.
/// * Keys that are not 32 bytes long, operations with an unknown id, and invalid bytes are ignored and counted. An
///   error would stop every node, since all of them apply the same bytes.
/// Source: docs/formats/databases.md §8, §9. The JavaScript workshop knows only the ids 0 and 1 and stops at others.
public enum RegistryOverview {}
