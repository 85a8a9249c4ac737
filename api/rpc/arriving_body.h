#pragma once

/// The receiving end of a body that follows a reply. It holds at most rpc_window_bytes: the sender
/// may go on as they are read. On the loop of the calls. Internal to api/rpc.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "api/http/message.h"
#include "api/rpc/rpc_frame.h"
#include "base/run/condition.h"

namespace conclave::api {

class ArrivingBody final : public BodyStream {
 public:
  /// Allows the sender so many more bytes. 0, the last call: nobody reads any more.
  using Allow = std::function<void(std::uint64_t bytes)>;

  /// `length`: 0 = not known.
  ArrivingBody(Loop& loop, std::uint64_t length, Allow allow)
      : length_(length), allow_(std::move(allow)), changed_(loop) {}
  ~ArrivingBody() override { allow_(0); }

  Task<Result<std::string>> next() override;
  std::optional<std::uint64_t> length() const override;
  void client_gone() override;

  /// What has come. ErrorCode::corrupt: more than was allowed.
  Result<void> take(std::string_view bytes);
  /// Nothing more comes: the body is whole, or why it is not.
  void finish(Result<void> how);

 private:
  const std::uint64_t length_;
  const Allow allow_;
  std::string arrived_;                       ///< And not read.
  std::uint64_t read_ = 0;                    ///< Since the sender was last allowed more.
  std::uint64_t allowed_ = rpc_window_bytes;  ///< That have not arrived yet.
  std::uint64_t total_ = 0;                   ///< Arrived since the beginning.
  std::optional<Result<void>> end_;
  bool is_left_ = false;
  Condition changed_;
};

}  // namespace conclave::api
