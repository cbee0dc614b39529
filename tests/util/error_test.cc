// Error statuses: codes and kinds that errno maps to, the detail they carry,
// and the macros that pass them on. (lissom/status.h, util/error.h,
// util/status_macros.h)
#include "util/error.h"

#include <cerrno>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/cord.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::error_test {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;

std::string Message(const absl::Status& s) {
  return std::string(ToStd(s.message()));
}

TEST(ErrnoError, MapsToTheCodesOfTheContract) {
  struct Case {
    int error_number;
    absl::StatusCode code;
    ErrorKind kind;
    bool transient;
  };
  for (const Case& c : {
           Case{EIO, absl::StatusCode::kInternal, ErrorKind::kIo, true},
           {EBADF, absl::StatusCode::kInternal, ErrorKind::kIo, false},
           {ENOENT, absl::StatusCode::kDataLoss, ErrorKind::kMissingFile,
            false},
           {ENOSPC, absl::StatusCode::kResourceExhausted, ErrorKind::kNoSpace,
            true},
           {EDQUOT, absl::StatusCode::kResourceExhausted, ErrorKind::kNoSpace,
            true},
           {EMFILE, absl::StatusCode::kResourceExhausted,
            ErrorKind::kNoResources, true},
           {ENOMEM, absl::StatusCode::kResourceExhausted,
            ErrorKind::kNoResources, true},
           {EROFS, absl::StatusCode::kPermissionDenied, ErrorKind::kPermission,
            false},
           {EACCES, absl::StatusCode::kPermissionDenied, ErrorKind::kPermission,
            false},
           {EEXIST, absl::StatusCode::kAlreadyExists, ErrorKind::kOther, false},
       }) {
    const absl::Status s = ErrnoError(c.error_number, "write", "/db/7.log", 42);
    SCOPED_TRACE(Message(s));
    EXPECT_EQ(s.code(), c.code);
    EXPECT_EQ(IsTransient(s), c.transient);
    const std::optional<ErrorDetail> detail = DetailOf(s);
    ASSERT_TRUE(detail.has_value());
    EXPECT_EQ(detail->kind, c.kind);
    EXPECT_EQ(detail->error_number, c.error_number);
    EXPECT_EQ(detail->file, "/db/7.log");
    EXPECT_EQ(detail->offset, 42u);
    EXPECT_EQ(detail->severity, Severity::kCall);
    EXPECT_THAT(Message(s), HasSubstr("/db/7.log: write at 42: "));
  }
}

TEST(Error, KnowsWhenAFileMustBeCopiedInsteadOfLinked) {
  EXPECT_TRUE(IsLinkImpossible(absl::UnimplementedError("no links")));
  for (int error_number : {EXDEV, EMLINK, EPERM, EACCES}) {
    EXPECT_TRUE(IsLinkImpossible(ErrnoError(error_number, "link", "f")));
  }
  for (int error_number : {EIO, ENOENT, EEXIST, ENOSPC, EROFS}) {
    EXPECT_FALSE(IsLinkImpossible(ErrnoError(error_number, "link", "f")));
  }
  EXPECT_FALSE(IsLinkImpossible(absl::OkStatus()));
  EXPECT_FALSE(IsLinkImpossible(absl::InternalError("without a detail")));
}

TEST(ErrorDetail, HasTheCauseOfAStallAndNamesOfAnyBytes) {
  const std::string name("a' file=\0\xff", 10);
  const absl::Status s =
      Reworded(WithDetail(absl::UnavailableError("first"),
                          {.kind = ErrorKind::kStalled,
                           .stall_cause = StallCause::kMemtables,
                           .family = name,
                           .stored_name = name + "2"}),
               "second");
  EXPECT_EQ(PlainText(s), "UNAVAILABLE: second");
  EXPECT_EQ(KindOf(s), ErrorKind::kStalled);
  EXPECT_EQ(DetailOf(s)->stall_cause, StallCause::kMemtables);
  EXPECT_EQ(DetailOf(s)->family, name);
  EXPECT_EQ(DetailOf(s)->stored_name, name + "2");

  const absl::Status replaced = WithDetail(s, {});
  EXPECT_EQ(replaced, WithDetail(absl::UnavailableError("second"), {}));
  EXPECT_EQ(DetailOf(replaced)->stall_cause, std::nullopt);
}

TEST(ErrnoError, NeverSaysNotFound) {
  for (int error_number = 0; error_number < 200; ++error_number) {
    EXPECT_FALSE(IsNotFound(ErrnoError(error_number, "open", "f")));
  }
}

TEST(ErrnoError, LeavesOutAnOffsetThatIsNotKnown) {
  const absl::Status s = ErrnoError(EIO, "fdatasync", "f");
  EXPECT_THAT(Message(s), Not(HasSubstr(" at ")));
  EXPECT_EQ(DetailOf(s)->offset, ErrorDetail::kNoOffset);
}

TEST(Error, NamesDamagedAndMissingFiles) {
  const absl::Status damaged = CorruptionError("1.sst", 9, "bad checksum");
  EXPECT_TRUE(IsDataLoss(damaged));
  EXPECT_EQ(DetailOf(damaged)->kind, ErrorKind::kCorruption);
  EXPECT_EQ(DetailOf(damaged)->offset, 9u);
  EXPECT_THAT(Message(damaged), HasSubstr("1.sst: bad checksum at offset 9"));
  const absl::Status missing = MissingFileError("2.sst", "named by manifest");
  EXPECT_TRUE(IsDataLoss(missing));
  EXPECT_EQ(DetailOf(missing)->kind, ErrorKind::kMissingFile);
  EXPECT_EQ(DetailOf(missing)->file, "2.sst");
}

TEST(Error, WithoutDetailSaysSo) {
  EXPECT_EQ(DetailOf(absl::OkStatus()), std::nullopt);
  EXPECT_EQ(DetailOf(absl::NotFoundError("")), std::nullopt);
  EXPECT_FALSE(IsTransient(absl::InternalError("x")));
}

TEST(Error, IgnoresAForeignPayloadOfItsName) {
  for (const char* payload : {"", "abc", "kind=io colour=red"}) {
    absl::Status s = absl::InternalError("x");
    s.SetPayload("lissom/status.h#ErrorDetail", absl::Cord(payload));
    EXPECT_EQ(DetailOf(s), std::nullopt) << payload;
  }
}

TEST(WithDetail, GivesBackWhatItWasGiven) {
  for (const char* file : {"", "/db/7.log", " a b\n", "gr\xf6\xdf"}) {
    for (const uint64_t offset : {uint64_t{0}, ErrorDetail::kNoOffset}) {
      const std::optional<ErrorDetail> detail = DetailOf(
          WithDetail(absl::InternalError("x"), {.kind = ErrorKind::kForked,
                                                .error_number = EIO,
                                                .file = file,
                                                .offset = offset,
                                                .severity = Severity::kJob}));
      ASSERT_TRUE(detail.has_value());
      EXPECT_EQ(detail->kind, ErrorKind::kForked);
      EXPECT_EQ(detail->error_number, EIO);
      EXPECT_EQ(detail->file, file);
      EXPECT_EQ(detail->offset, offset);
      EXPECT_EQ(detail->severity, Severity::kJob);
    }
  }
  EXPECT_OK(WithDetail(absl::OkStatus(), {}));
}

TEST(WithDetail, KeepsAKeyOfAnyBytes) {
  const std::string key("k\0\xff file=x", 10);
  absl::Status s = WithDetail(absl::InternalError("x"), {.key = key});
  EXPECT_EQ(DetailOf(s)->key, key);
  EXPECT_EQ(DetailOf(s)->file, "");
  s = WithDetail(s, {.file = "f"});
  EXPECT_EQ(DetailOf(s)->key, "") << "it was part of the detail before";
}

TEST(WithDetail, PrintsAsText) {
  EXPECT_THAT(ErrnoError(EIO, "read", "/db/7.log", 42).ToString(),
              EndsWith("[lissom/status.h#ErrorDetail='kind=io "
                       "errno=5 offset=42 file=/db/7.log']"));
  EXPECT_THAT(KeyTooLongError().ToString(), EndsWith("='kind=key_too_long']"));
  EXPECT_THAT(
      WithDetail(absl::InternalError("x"),
                 {.kind = ErrorKind::kOwnTable, .severity = Severity::kWrites})
          .ToString(),
      EndsWith("='kind=own_table severity=writes']"));
}

TEST(WithDetail, KeepsEveryKindEvenWithoutAName) {
  for (int number = 0; number <= UINT8_MAX; ++number) {
    const auto kind = static_cast<ErrorKind>(number);
    EXPECT_EQ(KindOf(WithDetail(absl::InternalError("x"), {.kind = kind})),
              kind);
  }
}

TEST(WithDetail, MakesTheMessageTextAndKeepsThePath) {
  const std::string path = "/gr\xf6\xdf\x1b/größe";
  absl::Status s = absl::InternalError(path);
  s.SetPayload("other", absl::Cord("kept"));
  s = WithDetail(s, {.file = path});
  EXPECT_EQ(Message(s), "/gr\\xf6\\xdf\\x1b/größe");
  EXPECT_EQ(DetailOf(s)->file, path);
  EXPECT_TRUE(s.GetPayload("other").has_value());
}

TEST(IsTransient, HoldsForResourcesThatNoDetailTellsOf) {
  // All that a file system outside of lissom has without WithDetail.
  const absl::Status full = absl::ResourceExhaustedError("no space left");
  EXPECT_TRUE(IsTransient(full));
  EXPECT_TRUE(IsTransient(WithDetail(full, {.file = "/db/7.log"})));
  // Once latched it is refused, but what it was is still known.
  const absl::Status latched = LatchedError(full);
  EXPECT_FALSE(IsTransient(latched));
  ErrorDetail detail = *DetailOf(latched);
  detail.severity = Severity::kCall;
  EXPECT_TRUE(IsTransient(WithDetail(latched, detail)));
}

TEST(LatchedError, CarriesItsCauseAndIsFinal) {
  const absl::Status cause = ErrnoError(EIO, "fdatasync", "/db/7.log");
  const absl::Status s = LatchedError(cause);
  EXPECT_EQ(s.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(Message(s), HasSubstr("/db/7.log: fdatasync"));
  EXPECT_EQ(DetailOf(s)->severity, Severity::kWrites);
  EXPECT_EQ(DetailOf(s)->error_number, EIO);
  EXPECT_FALSE(IsTransient(s));
  EXPECT_EQ(DetailOf(LatchedError(absl::InternalError("x")))->severity,
            Severity::kWrites);
}

absl::Status Fails() { return absl::InternalError("no"); }
absl::StatusOr<int> Half(int n) {
  if (n % 2 != 0) return absl::InvalidArgumentError("odd");
  return n / 2;
}
absl::StatusOr<int> Quarter(int n, bool fail_first) {
  if (fail_first) LISSOM_RETURN_IF_ERROR(Fails());
  LISSOM_ASSIGN_OR_RETURN(const int half, Half(n));
  int quarter = 0;
  LISSOM_ASSIGN_OR_RETURN(quarter, Half(half));
  return quarter;
}

TEST(StatusMacros, PassErrorsOnAndValuesThrough) {
  EXPECT_EQ(Quarter(8, false).value(), 2);
  EXPECT_EQ(Quarter(8, true).status(), absl::InternalError("no"));
  EXPECT_EQ(Quarter(7, false).status(), absl::InvalidArgumentError("odd"));
  EXPECT_EQ(Quarter(6, false).status(), absl::InvalidArgumentError("odd"));
}

}  // namespace
}  // namespace lissom::error_test
