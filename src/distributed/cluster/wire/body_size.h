// Counts the bytes of keys, values and texts in a message.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_BODY_SIZE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_BODY_SIZE_H_

#include <cstddef>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

struct BodySize {
  size_t operator()(const Promise&) const { return 0; }
  size_t operator()(const Write& write) const {
    return write.key.size() + SizeOf(write.record.value);
  }
  size_t operator()(const Read& read) const { return read.key.size(); }
  size_t operator()(const MergeRequest& request) const {
    return request.key.size() + SizeOf(request.record);
  }
  size_t operator()(const Copy& copy) const { return SizeOf(copy.records); }
  size_t operator()(const List& list) const {
    return list.parts.size() * sizeof(list.parts[0]) + SizeOf(list.from);
  }
  size_t operator()(const ClientCall& request) const {
    return request.call.key.size() + request.call.value.size() +
           request.call.expected.size() + SizeOf(request.call.context);
  }
  size_t operator()(const Done&) const { return 0; }
  size_t operator()(const Found& found) const {
    return SizeOf(found.record.value);
  }
  size_t operator()(const Merged& merged) const {
    return merged.other.has_value() ? SizeOf(*merged.other) : 0;
  }
  size_t operator()(const Listed& listed) const {
    return listed.hashes.size() * sizeof(PartHash) + SizeOf(listed.stamps) +
           SizeOf(listed.versions) + SizeOf(listed.records) +
           SizeOf(listed.next);
  }
  size_t operator()(const Refused&) const { return 0; }
  size_t operator()(const Finished&) const { return 0; }
  size_t operator()(const Probe&) const { return 0; }
  size_t operator()(const Probed&) const { return 0; }
  size_t operator()(const ClientAnswer& answer) const {
    return answer.reply.ok() ? SizeOf(*answer.reply)
                             : answer.reply.status().message().size();
  }
  size_t operator()(const SweepQuestion& question) const {
    size_t bytes = question.records.size() * sizeof(SweepQuestion::Record);
    for (const SweepQuestion::Record& record : question.records) {
      bytes += record.stored_key.size();
    }
    return bytes;
  }
  size_t operator()(const SweepAnswer& answer) const {
    return answer.agreed.size();
  }
  size_t operator()(const SweepPoll& poll) const {
    return poll.partitions.size() * sizeof(PartitionNumber);
  }
  size_t operator()(const SweepReport& report) const {
    return report.partitions.size() * sizeof(PartitionNumber);
  }
  size_t operator()(const Heartbeats&) const { return 0; }
  size_t operator()(const HealthCheck&) const { return 0; }
  size_t operator()(const BackupMessage& message) const {
    return message.parts.size() * sizeof(ServerNumber) + message.error.size();
  }
  size_t operator()(const MapMessage& message) const {
    return message.map.size();
  }
  size_t operator()(const CaughtUp& caught_up) const {
    return caught_up.copies.size() * sizeof(CaughtUp::Copy);
  }

  static size_t SizeOf(const std::optional<std::string>& value) {
    return value.has_value() ? value->size() : 0;
  }
  static size_t SizeOf(const VersionedRecord& record) {
    size_t size = 0;
    for (const Version& version : record.versions)
      size += SizeOf(version.value);
    return size;
  }
  static size_t SizeOf(const Reply& reply) {
    size_t size = SizeOf(reply.value) + reply.context.size();
    for (const std::string& value : reply.values) size += value.size();
    return size;
  }
  static size_t SizeOf(const std::vector<ListedVersions>& versions) {
    size_t bytes = versions.size() * sizeof(ListedVersions);
    for (const ListedVersions& each : versions) bytes += each.key.size();
    return bytes;
  }
  // Of Writes or MergeRequests.
  template <typename Record>
  static size_t SizeOf(const std::vector<Record>& records) {
    size_t bytes = records.size() * sizeof(Record);
    for (const Record& record : records) bytes += BodySize()(record);
    return bytes;
  }
};

inline size_t BytesOf(const Body& body) { return std::visit(BodySize(), body); }

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WIRE_BODY_SIZE_H_
