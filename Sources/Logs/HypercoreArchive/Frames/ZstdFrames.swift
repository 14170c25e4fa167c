/// # Zstd frames
///
/// Files that are series of zstd frames (RFC 8878), each with a checksum, so that damage is detected and located. `zstd
/// -d` can unpack them.
///
/// * ``FrameWriter`` and ``FrameReader`` compress and decompress a stream of bytes, cut into frames of 4 MiB.
/// * ``FrameCompressor`` and ``FrameDecompressor`` convert a piece of data to one frame and back; ``FrameScanner``
///   splits a stream into such frames. ``FramePipeline`` compresses on a separate thread.
/// * ``SeekTable`` lists the positions of all frames at the end of a file, in the seekable format of the zstd project:
///   a skippable frame, which other programs ignore.
///
/// These types do not read or write files. Their memory is bounded by the maximum size of a frame.
