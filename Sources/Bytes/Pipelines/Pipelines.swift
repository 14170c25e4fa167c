/// # Pipelines
///
/// Several threads process one stream in order, a few items apart: one thread produces what the next one consumes.
///
/// * ``ReadAhead`` produces items on its own thread, before the caller asks for them.
/// * ``Pipeline`` processes pieces on its own thread, after the caller submitted them.
/// * ``Monitor`` lets both wait: a state, its lock, and a way to wait for a condition.
///
/// An error stops the work and is thrown to the caller. The short queues bound the memory.
