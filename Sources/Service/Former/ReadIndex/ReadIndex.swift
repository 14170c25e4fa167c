// Programs that were written against a release may import this name.
@_exported public import QueryIndex
