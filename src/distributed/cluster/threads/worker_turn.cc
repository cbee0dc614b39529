#include "src/distributed/cluster/threads/worker_turn.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <variant>

namespace lissom::cluster {
namespace {

bool FinishesACall(const Event& event) {
  const Body& body = event.message.body;
  return std::holds_alternative<Done>(body) ||
         std::holds_alternative<Found>(body) ||
         std::holds_alternative<ClientAnswer>(body);
}

// Moves some events to the front, takes them, and returns their number.
//
// Messages that finish calls seldom store anything. If they come first, their
// answers need not wait for the sync of the others. The worker may get any
// message late, so the others may be overtaken.
size_t AnswerBeforeSync(const TurnParts& parts, const TurnWork& work,
                        Output* output) {
  if (!parts.sync || work.has_new_map || !work.links.empty()) return 0;
  // It must find the answers to its own calls in `output`.
  if (!parts.ordered.idle()) return 0;
  const auto rest = std::stable_partition(work.events.begin(),
                                          work.events.end(), FinishesACall);
  const std::span<const Event> results(work.events.begin(), rest);
  if (results.empty()) return 0;
  parts.worker.TakeMessages(work.now, results, output);
  if (!parts.store.has_changes()) {
    parts.send_early(std::exchange(output->answers, {}));
  }
  return results.size();
}

}  // namespace

void RunUntilCommit(const TurnParts& parts, const TurnWork& work,
                    Output* output) {
  const size_t taken = AnswerBeforeSync(parts, work, output);
  parts.worker.Step(work.now, work.events.subspan(taken), work.links, output);
  parts.ordered.Run(parts.worker, parts.store, work.now, output);
}

}  // namespace lissom::cluster
