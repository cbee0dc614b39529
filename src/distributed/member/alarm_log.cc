#include "src/distributed/member/alarm_log.h"

#include "absl/strings/str_cat.h"
#include "util/guarded.h"

namespace lissom {

void AlarmLog::Update() {
  const absl::Duration now = clock_.Monotonic();
  Alarms raised;
  for (const Alarm& alarm : find_()) {
    if (alarm.name == "no_link") continue;  // The transport logs its cause.
    const Alarms::key_type key(alarm.name, alarm.server);
    const auto logged = logged_.find(key);
    if (logged != logged_.end() &&
        now - logged->second.when < absl::Hours(24)) {
      raised.insert(*logged);
      continue;
    }
    raised[key] = {.when = now, .text = alarm.text};
    const bool calls_fail =
        alarm.name == "no_majority" || alarm.name == "certificate_expired";
    log_.Log(calls_fail ? LogLevel::kError : LogLevel::kWarning,
             absl::StrCat("ALARM ", alarm.name, ": ", alarm.text, ": ",
                          alarm.advice));
  }
  for (const auto& [key, logged] : logged_) {
    if (raised.contains(key)) continue;
    log_.Log(
        LogLevel::kInfo,
        absl::StrCat("this alarm has cleared: ", key.first, ": ", logged.text));
  }
  logged_ = std::move(raised);
}

void AlarmLog::Start() {
  thread_.Start("lissom-alarms", [this] {
    do {
      Quietly([this] { Update(); });
    } while (thread_.Pause(absl::Seconds(1)));
  });
}

}  // namespace lissom
