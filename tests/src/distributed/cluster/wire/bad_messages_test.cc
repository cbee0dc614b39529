// Messages that another server could send, and that must be refused: a field is
// missing or unknown, or its value cannot be true.
#include <functional>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/wire/cluster.pb.h"
#include "tests/src/distributed/cluster/wire/decode.h"

namespace lissom::cluster::bad_messages_test {
namespace {

using ::testing::HasSubstr;

constexpr Ballot kBallot = {.epoch = 1, .round = 7, .server = 2, .start = 300};

// `spoil` gets a good message without a body, and makes a bad one of it. The
// error must have these words.
struct BadMessage {
  const char* words;
  std::function<void(proto::Message*)> spoil;
};

std::string ErrorOf(const std::function<void(proto::Message*)>& spoil) {
  proto::Frame frame;
  proto::Message* const message = frame.mutable_messages()->add_messages();
  message->set_partition(1);
  message->set_epoch(1);
  message->set_call_start(1);
  message->set_call_number(1);
  message->set_sent(1);
  spoil(message);
  return ErrorOfBody(frame.SerializePartialAsString());
}

proto::Write* SetWrite(proto::Message* message, const std::string& key,
                       const std::string& record) {
  proto::Write* const write = message->mutable_write();
  write->set_key(key);
  write->set_record(record);
  return write;
}

proto::MergeRequest* SetMergeRequest(proto::Message* message,
                                     const std::string& record) {
  proto::MergeRequest* const request = message->mutable_merge_request();
  request->set_key("k");
  request->set_record(record);
  return request;
}

proto::MapMessage* SetMapMessage(proto::Message* message) {
  proto::MapMessage* const body = message->mutable_map_message();
  body->set_kind(proto::MapMessage::ASK);
  body->set_version(1);
  body->set_ballot(EncodeBallot(kBallot));
  body->set_accepted(EncodeBallot({}));
  body->set_map("");
  return body;
}

proto::ClientCall* SetCall(proto::Message* message) {
  proto::ClientCall* const call = message->mutable_client_call();
  call->set_kind(proto::ClientCall::SET);
  call->set_condition(proto::ClientCall::NONE);
  call->set_key("k");
  call->set_value("v");
  call->set_timeout(1);
  call->set_highest(EncodeBallot(kBallot));
  call->set_take_over(false);
  call->set_expected("");
  return call;
}

void SetError(proto::Message* message, int code) {
  proto::Error* const error = message->mutable_client_answer()->mutable_error();
  error->set_code(code);
  error->set_text("why");
}

std::vector<BadMessage> BadMessages() {
  const std::string ballot = EncodeBallot(kBallot);
  const std::string record = EncodeStrongRecord({.stamp = {kBallot, 1}});
  const std::string long_key(kMaxKeyBytes + 1, 'k');
  const std::string long_value(kMaxValueBytes + 1, 'v');
  const std::string long_record =
      EncodeStrongRecord({.stamp = {kBallot, 1}, .value = long_value});
  const std::string long_version = EncodeVersions(
      {.record = {.clock = VectorClock(EventId{{1, 1}, 1}),
                  .versions = {{.event = {{1, 1}, 1}, .value = long_value}}}});
  return {
      {"not a record", [](auto* m) { SetMergeRequest(m, ""); }},
      {"written by a later version",
       [=](auto* m) { SetMergeRequest(m, record); }},
      {"a value of", [=](auto* m) { SetMergeRequest(m, long_version); }},
      {"a key of",
       [=](auto* m) {
         SetMergeRequest(m, EncodeVersions({}))->set_key(long_key);
       }},
      {"not a record", [](auto* m) { m->mutable_merged()->set_other("x"); }},
      {"a value of",
       [=](auto* m) {
         proto::Reply* const reply =
             m->mutable_client_answer()->mutable_reply();
         reply->set_number(0);
         reply->add_values(long_value);
       }},
      {"unknown kind", [](auto*) {}},
      {"two bodies",
       [](auto* m) {
         m->mutable_done();
         SetCall(m);
       }},
      {"partition 65536",
       [](auto* m) {
         m->mutable_done();
         m->set_partition(65536);
       }},
      {"not a ballot", [](auto* m) { m->mutable_promise()->set_ballot(""); }},
      {"not a ballot",
       [=](auto* m) { m->mutable_promise()->set_ballot(ballot + "x"); }},
      {"not a record", [](auto* m) { SetWrite(m, "k", ""); }},
      {"not a record", [=](auto* m) { SetWrite(m, "k", record + "x"); }},
      {"written by a later version", [](auto* m) { SetWrite(m, "k", "\1\1"); }},
      {"a key of 65537 bytes", [=](auto* m) { SetWrite(m, long_key, record); }},
      {"a value of 16777217 bytes",
       [=](auto* m) { SetWrite(m, "k", long_record); }},
      {"a key of 65537 bytes",
       [=](auto* m) {
         m->mutable_read()->set_key(long_key);
         m->mutable_read()->set_ballot(ballot);
       }},
      {"not a ballot", [](auto* m) { m->mutable_copy()->set_ballot("x"); }},
      {"not a record",
       [=](auto* m) {
         m->mutable_copy()->set_ballot(ballot);
         m->mutable_copy()->add_records()->set_key("k");
         m->mutable_copy()->mutable_records(0)->set_record("");
       }},
      {"a stored key of",
       [=](auto* m) {
         m->mutable_list()->set_level(proto::List::SLOTS);
         m->mutable_list()->set_highest(ballot);
         m->mutable_list()->set_instead_of(0);
         m->mutable_list()->set_from(long_key + "1234");
       }},
      {"1 hashes of 2 parts",
       [](auto* m) {
         m->mutable_listed()->set_known(true);
         m->mutable_listed()->add_parts(1);
         m->mutable_listed()->add_parts(2);
         m->mutable_listed()->add_hashes(1);
       }},
      {"a stored key of",
       [=](auto* m) {
         m->mutable_listed()->set_known(true);
         m->mutable_listed()->set_next(long_key + "1234");
       }},
      {"not a record",
       [](auto* m) {
         m->mutable_listed()->set_known(true);
         m->mutable_listed()->add_records()->set_key("k");
         m->mutable_listed()->mutable_records(0)->set_record("");
       }},
      {"not a ballot", [](auto* m) { SetMapMessage(m)->set_ballot("x"); }},
      {"not a ballot", [](auto* m) { SetMapMessage(m)->set_accepted("x"); }},
      {"1 epochs of 2 partitions",
       [](auto* m) {
         m->mutable_caught_up()->set_is_empty(false);
         m->mutable_caught_up()->add_partitions(1);
         m->mutable_caught_up()->add_partitions(2);
         m->mutable_caught_up()->add_epochs(1);
       }},
      {"partition 65536",
       [](auto* m) {
         m->mutable_caught_up()->set_is_empty(false);
         m->mutable_caught_up()->add_partitions(65536);
         m->mutable_caught_up()->add_epochs(1);
       }},
      {"a key of", [=](auto* m) { SetCall(m)->set_key(long_key); }},
      {"a value of", [=](auto* m) { SetCall(m)->set_value(long_value); }},
      {"a value of", [=](auto* m) { SetCall(m)->set_expected(long_value); }},
      {"not a ballot", [](auto* m) { SetCall(m)->set_highest("x"); }},
      {"database 1,", [](auto* m) { SetCall(m)->set_database(1); }},
      {"database 256,", [](auto* m) { SetCall(m)->set_database(256); }},
      {"unknown type 5", [](auto* m) { SetCall(m)->set_type(5); }},
      {"not a record",
       [=](auto* m) {
         m->mutable_found()->set_record("");
         m->mutable_found()->set_promised(ballot);
       }},
      {"not a ballot",
       [=](auto* m) {
         m->mutable_found()->set_record(record);
         m->mutable_found()->set_promised("");
       }},
      {"not a ballot", [](auto* m) { m->mutable_refused()->set_promised(""); }},
      {"an answer without", [](auto* m) { m->mutable_client_answer(); }},
      {"both a reply and an error",
       [](auto* m) {
         SetError(m, 1);
         m->mutable_client_answer()->mutable_reply()->set_number(0);
       }},
      {"unknown code 0", [](auto* m) { SetError(m, 0); }},
      {"unknown code 17", [](auto* m) { SetError(m, 17); }},
      {"a value of",
       [=](auto* m) {
         proto::Reply* const reply =
             m->mutable_client_answer()->mutable_reply();
         reply->set_number(0);
         reply->set_value(long_value);
       }},
  };
}

TEST(FrameReader, NamesWhatIsWrongWithAMessage) {
  const std::vector<BadMessage> cases = BadMessages();
  for (size_t i = 0; i < cases.size(); ++i) {
    EXPECT_THAT(ErrorOf(cases[i].spoil), HasSubstr(cases[i].words))
        << "case " << i;
  }
}

TEST(FrameReader, RefusesMissingFields) {
  const std::vector<std::function<void(proto::Message*)>> cases = {
      [](auto* m) { m->clear_partition(); },
      [](auto* m) { m->clear_epoch(); },
      [](auto* m) { m->clear_call_start(); },
      [](auto* m) { m->clear_call_number(); },
      [](auto* m) { m->clear_sent(); },
      [](auto* m) { m->mutable_promise(); },
      [](auto* m) { SetWrite(m, "k", "r")->clear_key(); },
      [](auto* m) { m->mutable_read()->set_key("k"); },
      [](auto* m) { SetMergeRequest(m, "r")->clear_record(); },
      [](auto* m) { SetCall(m)->mutable_eventual(); },
      [](auto* m) { m->mutable_copy(); },
      [](auto* m) { m->mutable_list()->set_highest("x"); },
      [](auto* m) { m->mutable_listed(); },
      [](auto* m) { m->mutable_heartbeats(); },
      [](auto* m) { SetMapMessage(m)->clear_kind(); },
      [](auto* m) { SetMapMessage(m)->clear_map(); },
      [](auto* m) { SetCall(m)->clear_kind(); },
      [](auto* m) { SetCall(m)->clear_condition(); },
      [](auto* m) { SetCall(m)->clear_take_over(); },
      [](auto* m) { m->mutable_found(); },
      [](auto* m) { m->mutable_refused(); },
      [](auto* m) { m->mutable_client_answer()->mutable_reply(); },
      [](auto* m) { m->mutable_client_answer()->mutable_error(); }};
  for (size_t i = 0; i < cases.size(); ++i) {
    EXPECT_THAT(ErrorOf(cases[i]), HasSubstr("a field is missing"))
        << "case " << i;
  }
}

TEST(FrameReader, RefusesUnknownFields) {
  const std::vector<std::function<std::string*(proto::Message*)>> cases = {
      [](auto* m) { return m->mutable_unknown_fields(); },
      [](auto* m) { return m->mutable_done()->mutable_unknown_fields(); },
      [](auto* m) {
        m->mutable_heartbeats()->set_map(1);
        return m->mutable_heartbeats()->mutable_unknown_fields();
      },
      [](auto* m) { return SetMapMessage(m)->mutable_unknown_fields(); },
      [](auto* m) {
        m->mutable_caught_up()->set_is_empty(false);
        return m->mutable_caught_up()->mutable_unknown_fields();
      },
      [](auto* m) {
        m->mutable_listed()->set_known(true);
        proto::MergeRequest* const record = m->mutable_listed()->add_records();
        record->set_key("k");
        record->set_record(EncodeVersions({}));
        return record->mutable_unknown_fields();
      },
      [](auto* m) { return m->mutable_merged()->mutable_unknown_fields(); },
      [](auto* m) { return SetCall(m)->mutable_unknown_fields(); },
      [](auto* m) {
        proto::Eventual* const eventual = SetCall(m)->mutable_eventual();
        eventual->set_read(0);
        eventual->set_write(0);
        eventual->set_strict(false);
        eventual->set_all_versions(false);
        eventual->set_time_ms(0);
        return eventual->mutable_unknown_fields();
      },
      [](auto* m) {
        m->mutable_listed()->set_known(true);
        proto::Write* const stamp = m->mutable_listed()->add_stamps();
        stamp->set_key("k");
        stamp->set_record("r");
        return stamp->mutable_unknown_fields();
      },
      [](auto* m) {
        m->mutable_listed()->set_known(true);
        proto::ListedVersions* const hash = m->mutable_listed()->add_versions();
        hash->set_key("k");
        hash->set_hash(1);
        hash->set_size(1);
        return hash->mutable_unknown_fields();
      },
      [](auto* m) {
        SetError(m, 1);
        return m->mutable_client_answer()->mutable_unknown_fields();
      },
      [](auto* m) {
        SetError(m, 1);
        return m->mutable_client_answer()
            ->mutable_error()
            ->mutable_unknown_fields();
      },
      [](auto* m) {
        proto::Reply* const reply = m->mutable_client_answer()->mutable_reply();
        reply->set_number(1);
        return reply->mutable_unknown_fields();
      }};
  for (size_t i = 0; i < cases.size(); ++i) {
    EXPECT_THAT(ErrorOf([&](auto* m) { *cases[i](m) = kUnknownField; }),
                HasSubstr("that is unknown"))
        << "case " << i;
  }
}

TEST(FrameReader, RefusesUnknownValues) {
  // The kind is field 1, the condition field 2.
  for (const char* const field : {"\x08\x08", "\x10\x06"}) {
    EXPECT_THAT(ErrorOf([&](auto* m) {
                  *SetCall(m)->mutable_unknown_fields() = field;
                }),
                HasSubstr("that is unknown"));
  }
}

}  // namespace
}  // namespace lissom::cluster::bad_messages_test
