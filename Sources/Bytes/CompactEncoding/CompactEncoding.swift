/// The compact encoding, for types known at compile time and for types composed at run time.
@_exported public import ByteCoding
