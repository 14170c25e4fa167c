/// # Hyperschema
///
/// Data structures that are defined in a JSON file, `schema.json`, and can grow from version to version. This module
/// interprets such files: ``Schema`` compiles one and uses it to encode and decode dynamic values; ``SchemaBuilder``
/// makes the next version of one and refuses changes that would break existing data.
///
/// ## The file
///
/// `{version, schema: [type…], namespaces?}`. A type's full name is `@namespace/name`, or only `name` when its
/// namespace is null. The first of these members that a type has decides its kind:
///
/// | member | kind | further members |
/// |---|---|---|
/// | `alias` | another name for the type `alias` | `version` |
/// | `enum` | one of `[{key, version}…]` | `offset` (default 1), `strings` |
/// | `array: true` | list of `type` | `type` |
/// | `record: true` | object of `value`s | `key`, `value` |
/// | `external` | made by code that is not in the file | |
/// | `versions` | one of several structs | `[{type, map, version}…]`, `framed` |
/// | otherwise | struct | `compact`, `flagsPosition`, `fields` |
///
/// A field is `{name, required, array, record, inline, constant, type, version}`. Members that were not given are
/// omitted. `type` is a primitive of ``CompactEncoding``, the full name of a type, or since release 1.24 `fixed8`,
/// `fixed16` or `fixed24`: that many bytes.
///
/// ## The bytes of a struct
///
/// The fields follow each other in order. The *flags* number stands immediately before the field at index
/// `flagsPosition`. By default that is the first optional or inline field; without such a field `flagsPosition` is −1
/// and there are no flags.
///
/// * An **optional** field has one flag bit, assigned in the order of declaration from bit 0. It is written only when
///   it is *present*: its value is truthy (not null, false, 0, NaN or "") and its version is 1 or not above the version
///   in use. So an empty string counts as absent, while empty bytes, arrays and objects are present.
/// * A **required** field is always written.
/// * `bool` is only its flag bit. `uint1` … `uint7` are only flag bits, too: the low k bits of the value, at the
///   field's position.
/// * A field with a **constant** has no bytes and no flag. A reader returns the constant.
/// * A field that is a list of `bool` is, since release 1.23, its length as a `uint` and then a bit for each item,
///   lowest bit first. Before, it is only a flag, as if it were no list.
/// * The flags are a `uint`. In a compact struct, since release 1.19 of hyperschema, they have a fixed width: the
///   fewest bytes, at least one, that hold all bits.
/// * A struct inside another type is **framed**: its length in bytes precedes it, whether the field is required or not.
///   A **compact** struct has no frame and must never grow. The values of a record never have frames, nor does the
///   value at the top.
/// * An **inline** field is a compact struct whose flag bits are part of its parent's flags. They follow the field's
///   own presence bit if the field is optional. Its other fields follow without flags of their own.
/// * An enum is a `uint`: the index of the key plus `offset`.
/// * A versioned value is a `uint` version, followed by the first listed struct whose version is that one or higher.
///   The layout of one that is `framed` (release 1.25) is not known, so it has no encoding unless its structs are compact.
///
/// A reader stops after the last field it knows and ignores the rest of the frame. It always reads the flags when the
/// first optional field has the same version as every field before it. Otherwise all optional fields were added later,
/// and it reads the flags only when bytes remain. A field that was not written becomes 0 (numbers, numeric enums, big
/// integers), false, or null (everything else).
///
/// Source: docs/reference/formats/databases.md §4. ``Dialect`` describes the flags and nulls of older releases.
public enum HyperschemaOverview {}
