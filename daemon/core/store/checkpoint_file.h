#pragma once

/// The two checkpoint files of a generation: LMDB's meta pages as they were at a moment whose data
/// pages are on the disk (docs/internals/formats.md 3.2). Blocking; written by the checkpoint
/// thread, read at start.

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "base/core/result.h"
#include "daemon/core/store/environment.h"

namespace conclave::daemon {

inline constexpr std::size_t checkpoint_file_bytes = 4096 + meta_pages_bytes;

struct Checkpoint {
  std::uint64_t sequence = 0;
  std::uint64_t generation = 0;
  std::uint64_t transaction_id = 0;
  AppliedPosition applied;
  std::uint64_t rows = 0;
  std::uint64_t state_hash = 0;
  std::string meta_pages;  ///< meta_pages_bytes.
};

std::string encode_checkpoint(const Checkpoint& checkpoint);
/// Errors: `corrupt`, or `failed` for one of a later version.
Result<Checkpoint> decode_checkpoint(std::string_view bytes);

/// <directory>/checkpoint.<slot>; sequence numbers alternate between the two slots.
std::string checkpoint_path(const std::string& directory, unsigned slot);
inline unsigned slot_of(std::uint64_t sequence) { return sequence % 2; }

/// Overwrites the slot of its sequence number in place; durable when sync_checkpoint() has returned
/// as well.
Result<void> write_checkpoint(const std::string& directory, const Checkpoint& checkpoint);
Result<void> sync_checkpoint(const std::string& directory, const Checkpoint& checkpoint);

/// What both slots hold, the newer first; a damaged one is nullopt. Error `failed`: a later version
/// wrote one of them.
struct CheckpointPair {
  std::optional<Checkpoint> newest;
  std::optional<Checkpoint> other;
};
Result<CheckpointPair> read_checkpoints(const std::string& directory);

/// Whether a data.mdb really holds the state that a checkpoint describes: reads the whole file page
/// by page, without LMDB, which trusts every page that it is led to. Used when the newer checkpoint
/// file is unreadable, because then pages of the older one may have been used again. Checks that
/// every page from the checkpoint's meta pages down lies in the file and is used once (by a tree or
/// by the free list), that every row and chunk has its checksum, and that number, hash and position
/// are the checkpoint's. Error `corrupt` says what is wrong. page_walk.cc
Result<void> walk_pages(const std::string& path, const Checkpoint& checkpoint);

}  // namespace conclave::daemon
