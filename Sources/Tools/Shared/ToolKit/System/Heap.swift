internal import CMalloc

/// Settings of the allocator for programs that move much data.
public enum Heap {
  /// Values that are never freed.
  private nonisolated(unsafe) static var kept: [Any] = []

  /// Makes the allocator request memory in large steps and keep it. By default it requests 128 KiB at a time, and
  /// returns free memory at the end of the heap again and again while large arrays grow. Unused pages cost nothing.
  public static func growsInLargeSteps() {
    mallopt(M_TOP_PAD, 64 << 20)
    mallopt(M_TRIM_THRESHOLD, 1 << 30)
  }

  /// Makes the allocator keep the memory of large blocks for the next ones. By default it returns some to the system,
  /// which then has to clear new pages for each block.
  package static func reusesLargeBuffers() {
    mallopt(M_MMAP_THRESHOLD, 8 << 20)
    mallopt(M_TRIM_THRESHOLD, 16 << 20)
  }

  /// Makes threads share their free memory. By default each keeps its own, so many threads that each had large blocks for a
  /// moment keep them all.
  package static func sharesBetweenThreads() { mallopt(M_ARENA_MAX, 1) }

  /// Keeps a value until the process ends, since the end of a process frees memory faster than destructors do. Call it
  /// only on the main thread.
  public static func keepToTheEnd(_ value: Any) { kept.append(value) }
}
