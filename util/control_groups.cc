#include "util/control_groups.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "absl/strings/escaping.h"
#include "util/strings.h"

namespace lissom {
namespace {

// Returns the whole file, or the part that could be read. Files of the kernel
// report a size of 0, so this reads until the file ends.
std::string Contents(FileSystem& files, const std::string& path) {
  constexpr size_t kMaxBytes = size_t{4} << 20;
  std::string text;
  const auto file = files.OpenForRead(path, IoContext{});
  if (!file.ok()) return text;
  std::array<char, 4096> scratch;
  while (text.size() < kMaxBytes) {
    const auto part =
        (*file)->Read(text.size(), scratch.size(), scratch.data(), {});
    if (!part.ok() || part->empty()) break;
    text.append(*part);
  }
  return text;
}

// Removes the text up to the next `end`, and `end` itself, from `rest`. Returns
// the text without `end`.
std::string_view Take(std::string_view& rest, char end) {
  const std::string_view taken = rest.substr(0, rest.find(end));
  rest.remove_prefix(std::min(taken.size() + 1, rest.size()));
  return taken;
}

bool Lists(std::string_view list, std::string_view word) {
  while (!list.empty()) {
    if (Take(list, ',') == word) return true;
  }
  return false;
}

// mountinfo writes a space, a tab, a newline and a backslash as \ooo.
std::string Unescape(std::string_view text) {
  std::string result;
  return absl::CUnescape(ToAbsl(text), &result) ? result : std::string(text);
}

// Returns the group of the process: in the hierarchy of version 2, or in the
// hierarchy of version 1 that has the controller. Lines of `groups` are
// "number:controllers:group".
std::string_view GroupOf(std::string_view groups, std::string_view controller,
                         bool version_2) {
  while (!groups.empty()) {
    std::string_view line = Take(groups, '\n');
    const std::string_view number = Take(line, ':');
    const std::string_view controllers = Take(line, ':');
    if (version_2 ? number == "0" && controllers.empty()
                  : Lists(controllers, controller)) {
      return line;
    }
  }
  return {};
}

// Adds `group` and the groups above it, as far as `mount` shows them. The mount
// begins with the group `root`.
void AddGroups(std::string_view group, const std::string& root,
               const ControlGroup& mount, std::vector<ControlGroup>& found) {
  // In a container the name of the group does not always begin with `root`. The
  // mount then begins with the container's own group.
  std::string below;
  if (root == "/") {
    below = group;
  } else if (group.substr(0, root.size()) == root &&
             (group.size() == root.size() || group[root.size()] == '/')) {
    below = group.substr(root.size());
  }
  if (below.find("/..") != std::string::npos) below.clear();
  while (true) {
    while (!below.empty() && below.back() == '/') below.pop_back();
    found.push_back({mount.directory + below, mount.version_2});
    if (below.empty()) return;
    below.resize(below.rfind('/') == std::string::npos ? 0 : below.rfind('/'));
  }
}

}  // namespace

// Lines of mountinfo are "id parent device root point options [tags] - type
// source options"; see proc(5).
std::vector<ControlGroup> ControlGroupsOf(FileSystem& machine_files,
                                          std::string_view controller) {
  const std::string groups = Contents(machine_files, "/proc/self/cgroup");
  const std::string mounts = Contents(machine_files, "/proc/self/mountinfo");
  std::string_view rest = mounts;
  std::vector<ControlGroup> found;
  while (!rest.empty()) {
    const std::string_view line = Take(rest, '\n');
    const size_t dash = line.find(" - ");
    if (dash == std::string_view::npos) continue;
    std::string_view type = line.substr(dash + 3);
    std::string_view place = line.substr(0, dash);
    const std::string_view name = Take(type, ' ');
    const bool version_2 = name == "cgroup2";
    Take(type, ' ');
    if (!version_2 && !(name == "cgroup" && Lists(type, controller))) continue;
    for (int field = 0; field < 3; ++field) Take(place, ' ');
    const std::string root = Unescape(Take(place, ' '));
    const std::string point = Unescape(Take(place, ' '));
    AddGroups(GroupOf(groups, controller, version_2), root, {point, version_2},
              found);
  }
  return found;
}

std::vector<uint64_t> KernelNumbers(FileSystem& machine_files,
                                    const std::string& path,
                                    std::string_view name) {
  const std::string text = Contents(machine_files, path);
  std::string_view rest = text;
  while (!name.empty() && !rest.empty() && Take(rest, ' ') != name) {
    Take(rest, '\n');
  }
  std::vector<uint64_t> numbers;
  for (std::string_view line = Take(rest, '\n'); !line.empty();) {
    const std::string_view word = Take(line, ' ');
    const char* const end = word.data() + word.size();
    const auto [at, error] =
        std::from_chars(word.data(), end, numbers.emplace_back());
    if (error != std::errc() || at != end) return {};
  }
  return numbers;
}

}  // namespace lissom
