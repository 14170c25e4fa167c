@_exported public import Database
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
/// The rule is that of every database, `DatabaseRule`: *put-entry* and *delete-entry* are a transaction each, and append
/// nothing to the view when they change nothing. Invalid bytes and unknown operations are ignored and counted.
///
/// Source: docs/reference/formats/databases.md §8, §9. The JavaScript workshop knows only the ids 0 and 1 and stops at others.
public enum RegistryOverview {}
