#include "src/demo/cluster/bulk_writes.h"

#include <algorithm>
#include <future>
#include <utility>

#include "absl/strings/str_cat.h"

namespace lissom::tools {

uint64_t Count(const Answers& answers, absl::StatusCode code) {
  return static_cast<uint64_t>(std::count_if(
      answers.begin(), answers.end(),
      [&](const absl::Status& answer) { return answer.code() == code; }));
}

std::vector<std::string> NumberedNames(const std::string& prefix,
                                       size_t count) {
  std::vector<std::string> names;
  names.reserve(count);
  for (size_t i = 0; i < count; ++i) names.push_back(absl::StrCat(prefix, i));
  return names;
}

Answers SetAll(RedisClient& client, const std::vector<std::string>& names,
               const std::string& value) {
  Answers answers(names.size());
  client.AskAll(
      names.size(),
      [&](size_t i) {
        return RedisClient::Command{"SET", names[i], value};
      },
      [&](size_t i, const auto& reply) { answers[i] = reply.status(); });
  return answers;
}

CutAnswers SetOnBothSides(std::span<const NumericAddress> servers,
                          const std::vector<std::string>& names,
                          RedisClient::Database database) {
  const auto set = [&](const NumericAddress& server, const std::string& value) {
    const auto client = RedisClient::Connect(server, database);
    if (!client.ok()) return Answers(names.size(), client.status());
    // A server notices that others are unreachable only when they do not answer
    // it. These reads make it contact them, and change no data.
    (*client)->AskAll(
        names.size(),
        [&](size_t i) {
          return RedisClient::Command{"GET", names[i]};
        },
        [](size_t, const auto&) {});
    return SetAll(**client, names, value);
  };
  std::future<Answers> left = std::async(
      std::launch::async, [&] { return set(servers.front(), "left"); });
  Answers right = set(servers.back(), "right");
  return {.left = left.get(), .right = std::move(right)};
}

}  // namespace lissom::tools
