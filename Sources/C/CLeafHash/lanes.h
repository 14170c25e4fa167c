/* Hashes four leaves of a Merkle log, or four other messages, at once: BLAKE2b-256 (RFC 7693), with one in each lane of an
 * AVX2 register.
 *
 * This is C because Swift cannot compile a single function for a newer processor. See docs/internals/adr/0028. */
#if defined(__x86_64__)

typedef unsigned long long hypertools_lanes __attribute__((vector_size(32)));

/* Compiled anew for the processor of each caller. */
#define HYPERTOOLS_INLINE __attribute__((target("avx2"), always_inline)) static inline

#define HYPERTOOLS_ROTATE(x, bits) ((x) >> (bits) | (x) << (64 - (bits)))

static const unsigned long long hypertools_iv[8] = {0x6a09e667f3bcc908, 0xbb67ae8584caa73b, 0x3c6ef372fe94f82b,
                                                    0xa54ff53a5f1d36f1, 0x510e527fade682d1, 0x9b05688c2b3e6c1f,
                                                    0x1f83d9abfb41bd6b, 0x5be0cd19137e2179};

HYPERTOOLS_INLINE void hypertools_start(hypertools_lanes state[8]) {
  for (int i = 0; i < 8; i++) state[i] = (hypertools_lanes){0} + hypertools_iv[i];
  state[0] ^= 0x01010020; /* no key, 32 bytes of output */
}

/* The function F of RFC 7693, section 3.2. `count` includes the bytes of these chunks. */
HYPERTOOLS_INLINE void hypertools_compress(hypertools_lanes state[8], const unsigned char *const chunks[4],
                                           unsigned long long count, int isLast) {
  static const unsigned char sigma[10][16] = {
      {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15}, {14, 10, 4, 8, 9, 15, 13, 6, 1, 12, 0, 2, 11, 7, 5, 3},
      {11, 8, 12, 0, 5, 2, 15, 13, 10, 14, 3, 6, 7, 1, 9, 4}, {7, 9, 3, 1, 13, 12, 11, 14, 2, 6, 5, 10, 4, 0, 15, 8},
      {9, 0, 5, 7, 2, 4, 10, 15, 14, 1, 11, 12, 6, 8, 3, 13}, {2, 12, 6, 10, 0, 11, 8, 3, 4, 13, 7, 5, 15, 14, 1, 9},
      {12, 5, 1, 15, 14, 13, 4, 10, 0, 7, 6, 3, 9, 2, 8, 11}, {13, 11, 7, 14, 12, 1, 3, 9, 5, 0, 15, 4, 8, 6, 2, 10},
      {6, 15, 14, 9, 11, 3, 0, 8, 12, 2, 13, 7, 1, 4, 10, 5}, {10, 2, 8, 4, 7, 6, 1, 5, 15, 11, 9, 14, 3, 12, 13, 0}};
  hypertools_lanes m[16], v[16];
#pragma unroll
  for (int i = 0; i < 16; i += 2) {
    unsigned long long __attribute__((vector_size(16))) pairs[4];
    for (int lane = 0; lane < 4; lane++) __builtin_memcpy(&pairs[lane], chunks[lane] + 8 * i, 16);
    hypertools_lanes even = __builtin_shufflevector(pairs[0], pairs[2], 0, 1, 2, 3);
    hypertools_lanes odd = __builtin_shufflevector(pairs[1], pairs[3], 0, 1, 2, 3);
    m[i] = __builtin_shufflevector(even, odd, 0, 4, 2, 6);
    m[i + 1] = __builtin_shufflevector(even, odd, 1, 5, 3, 7);
  }
#pragma unroll
  for (int i = 0; i < 8; i++) {
    v[i] = state[i];
    v[i + 8] = (hypertools_lanes){0} + hypertools_iv[i];
  }
  v[12] ^= count;
  if (isLast) v[14] = ~v[14];
#pragma unroll
  for (int round = 0; round < 12; round++) {
    /* The function G in two halves: for the four columns, then for the four diagonals. */
#pragma unroll
    for (int step = 0; step < 16; step++) {
      int a = step % 4, half = step / 4 % 2, slant = step / 8;
      int b = 4 + (a + slant) % 4, c = 8 + (a + 2 * slant) % 4, d = 12 + (a + 3 * slant) % 4;
      v[a] += m[sigma[round % 10][8 * slant + 2 * a + half]] + v[b];
      v[d] = HYPERTOOLS_ROTATE(v[d] ^ v[a], half ? 16 : 32);
      v[c] += v[d];
      v[b] = HYPERTOOLS_ROTATE(v[b] ^ v[c], half ? 63 : 24);
    }
  }
#pragma unroll
  for (int i = 0; i < 8; i++) state[i] ^= v[i] ^ v[i + 8];
}

/* Writes H(00, size, block) of four blocks of one size, at least 128 bytes, into the 128 bytes of `hashes`. */
HYPERTOOLS_INLINE void hypertools_leaves(const unsigned char *const blocks[4], unsigned long long size, void *hashes) {
  enum { prefix = 9, chunk = 128 };
  hypertools_lanes state[8];
  hypertools_start(state);

  unsigned long long total = prefix + size;
  for (unsigned long long done = 0; done < total; done += chunk) {
    int isLast = total - done <= chunk;
    unsigned char copies[4][chunk];
    const unsigned char *chunks[4];
    for (int lane = 0; lane < 4; lane++) {
      chunks[lane] = copies[lane];
      if (done == 0) {
        copies[lane][0] = 0;
        __builtin_memcpy(copies[lane] + 1, &size, 8);
        __builtin_memcpy(copies[lane] + prefix, blocks[lane], chunk - prefix);
      } else if (isLast) {
        __builtin_memset(copies[lane], 0, chunk);
        __builtin_memcpy(copies[lane], blocks[lane] + (done - prefix), total - done);
      } else {
        chunks[lane] = blocks[lane] + (done - prefix);
      }
    }
    hypertools_compress(state, chunks, isLast ? total : done + chunk, isLast);
  }
  for (int i = 0; i < 16; i++) {
    unsigned long long word = state[i % 4][i / 4];
    __builtin_memcpy((unsigned char *)hashes + 8 * i, &word, 8);
  }
}

/* The caller checks that the processor has AVX2. */
__attribute__((target("avx2"), noinline)) static void hypertools_hash_leaves(const unsigned char *const blocks[4],
                                                                             unsigned long long size, void *hashes) {
  hypertools_leaves(blocks, size, hashes);
}

/* The same with AVX-512, which rotates in one step and has registers for the whole state. */
__attribute__((target("avx2,avx512vl"), noinline)) static void hypertools_hash_leaves_512(
    const unsigned char *const blocks[4], unsigned long long size, void *hashes) {
  hypertools_leaves(blocks, size, hashes);
}

/* Writes the hashes of four messages of any sizes into the 128 bytes of `hashes`. The lanes work together up to the last chunk
 * of the shortest message. Each message is then finished alone, so messages of similar sizes gain most. */
HYPERTOOLS_INLINE void hypertools_messages(const unsigned char *const messages[4], const unsigned long long sizes[4],
                                           void *hashes) {
  enum { chunk = 128 };
  unsigned long long shortest = sizes[0];
  for (int lane = 1; lane < 4; lane++) shortest = sizes[lane] < shortest ? sizes[lane] : shortest;

  hypertools_lanes shared[8];
  hypertools_start(shared);
  unsigned long long sharedCount = 0;
  for (; sharedCount + chunk < shortest; sharedCount += chunk) {
    const unsigned char *chunks[4];
    for (int lane = 0; lane < 4; lane++) chunks[lane] = messages[lane] + sharedCount;
    hypertools_compress(shared, chunks, sharedCount + chunk, 0);
  }

  for (int lane = 0; lane < 4; lane++) {
    hypertools_lanes state[8];
    __builtin_memcpy(state, shared, sizeof state);
    unsigned long long done = sharedCount;
    do {
      unsigned long long count = sizes[lane] - done < chunk ? sizes[lane] - done : chunk;
      unsigned char copy[chunk] = {0};
      if (count > 0) __builtin_memcpy(copy, messages[lane] + done, count);
      const unsigned char *const chunks[4] = {copy, copy, copy, copy};
      done += count;
      hypertools_compress(state, chunks, done, done == sizes[lane]);
    } while (done < sizes[lane]);
    for (int i = 0; i < 4; i++) {
      unsigned long long word = state[i][lane];
      __builtin_memcpy((unsigned char *)hashes + 32 * lane + 8 * i, &word, 8);
    }
  }
}

/* The caller checks that the processor has AVX2. */
__attribute__((target("avx2"), noinline)) static void hypertools_hash_messages(const unsigned char *const messages[4],
                                                                               const unsigned long long sizes[4],
                                                                               void *hashes) {
  hypertools_messages(messages, sizes, hashes);
}

/* The same with AVX-512. */
__attribute__((target("avx2,avx512vl"), noinline)) static void hypertools_hash_messages_512(
    const unsigned char *const messages[4], const unsigned long long sizes[4], void *hashes) {
  hypertools_messages(messages, sizes, hashes);
}

/* Whether a processor with AVX-512 has its instructions for short registers, too. */
static inline int hypertools_has_short_registers(void) {
  unsigned leaf = 7, features, level = 0, unused;
  __asm__("cpuid" : "+a"(leaf), "=b"(features), "+c"(level), "=d"(unused));
  return features >> 31;
}

#endif
