// Whoever works on a store also needs `Folder` and `SystemClock`. Nothing in `Basics` is public.
@_exported public import Basics
