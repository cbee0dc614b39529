#include "src/member/alarm_log.h"

#include "absl/strings/str_cat.h"
#include "util/guarded.h"
#include "util/threads/background_thread.h"

namespace lissom {

AlarmLog::~AlarmLog() {
  {
    MutexLock lock(mu_);
    is_stopped_ = true;
    stops_.Signal();
  }
  if (thread_.joinable()) thread_.join();
}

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
    log_.Log(LogLevel::kInfo, absl::StrCat("this alarm is over: ", key.first,
                                           ": ", logged.text));
  }
  logged_ = std::move(raised);
}

void AlarmLog::Start() {
  thread_ = StartBackgroundThread("lissom-alarms", [this] { Run(); });
}

void AlarmLog::Run() {
  while (true) {
    Quietly([this] { Update(); });
    MutexLock lock(mu_);
    if (!is_stopped_) stops_.WaitFor(mu_, absl::Seconds(1));
    if (is_stopped_) return;
  }
}

}  // namespace lissom
