# Doxygen reads each public header through this filter, which turns the plain comments
# into Doxygen's.
#
# - The first comment describes the file, and the class that it or the file is named for.
# - A comment describes the declaration on the next line, and the overloads that follow it
#   without an empty line. Its first sentence is the summary in the list of members.
# - A comment at the end of a line describes that line.
# - A sentence such as "kNotFound: ..." begins a paragraph.
# - "- " begins an item of a list, and "--- " a group of members, up to the next empty line.
#   If an empty line follows at once, the group lasts until the next one begins.
# - Indented lines are an example or a table.
# - Private parts are left out. So are destructors, assignments, and deleted or defaulted
#   functions, unless they have a comment. Any other declaration must have one.

# Returns `text`, which is HTML, in a form in which Doxygen finds no command.
function without_commands(text) {
  gsub(/[\\@%#$]/, "\\\\&", text)
  gsub(/"|&quot;/, "\\\"", text)
  gsub(/ ::/, " \\::", text)
  gsub(/--/, "\\\\&", text)  # Doxygen would print one dash.
  gsub(/\*\//, "*<b></b>/", text)  # These two would end or begin a comment.
  gsub(/\/\*/, "/<b></b>*", text)
  return text
}

function html(text) {
  gsub(/&/, "\\&amp;", text)
  gsub(/</, "\\&lt;", text)
  gsub(/>/, "\\&gt;", text)
  text = without_commands(text)
  while (sub(/`/, "<code>", text)) sub(/`/, "</code>", text)
  return with_links(text)
}

# Turns the paths of Markdown files into links.
function with_links(text,    path, page, before, after) {
  if (!match(text, /[a-z_\/]+\/[A-Za-z_-]+\.md/)) return text
  before = substr(text, 1, RSTART - 1)
  path = substr(text, RSTART, RLENGTH)
  after = substr(text, RSTART + RLENGTH)
  page = "../../" substr(path, 1, length(path) - length(".md")) ".html"
  return before "<a href=\"" page "\">" path "</a>" with_links(after)
}

# Whether the author has begun a new line on purpose, as for each kind of error.
function begins_paragraph(line, previous) {
  if (previous !~ /[.:]\)?$/) return 0
  if (line ~ /^(k[A-Z][A-Za-z]+[,:]|[A-Z][a-z-]+:)/) return 1
  return indent + length("// " previous) + index(line " ", " ") <= 80
}

function with_error_paragraphs(text) {
  while (match(text, /\. k[A-Z][A-Za-z]+[,:]/)) {
    text = substr(text, 1, RSTART) "\n///\n/// " substr(text, RSTART + 2)
  }
  return text
}

# Returns the collected lines as a comment for Doxygen, and forgets them.
function take_comment(    i, line, previous, out, end) {
  for (i = 1; i <= count; i++) {
    previous = line
    line = lines[i]
    if (end != "" && line !~ /^  / && !(end == "</ul>" && line ~ /^- /)) {
      out = out "/// " end "\n"
      end = ""
    }
    if (end == "" && line ~ /^  / && (previous ~ /(^|[:,])$/ || line ~ /[a-z]  +[a-z]/)) {
      out = out "/// \\code" (line ~ /^ +[A-Za-z_]+  / ? "{.unparsed}" : "") "\n"
      end = "\\endcode"
    }
    if (end == "\\endcode") {
      out = out "/// " substr(line, 3) "\n"
    } else if (line ~ /^- /) {
      out = out "/// " (end == "" ? "<ul>" : "") "<li>" html(substr(line, 3)) "\n"
      end = "</ul>"
    } else {
      if (line ~ /^[^ ]/ && begins_paragraph(line, previous)) out = out "///\n"
      out = out "/// " with_error_paragraphs(html(line)) "\n"
    }
  }
  count = 0
  return out (end == "" ? "" : "/// " end "\n")
}

# Returns the name that a line declares, or "".
function declared(code) {
  if (match(code, /^ *(class|struct) (LISSOM_EXPORT )?[A-Za-z]+/) ||
      match(code, /^[^(=;]*[A-Za-z0-9_](\(| =|;)/)) {
    code = substr(code, 1, RLENGTH)
    sub(/(\(| =|;)$/, "", code)
    sub(/.*[^A-Za-z0-9_~]/, "", code)
    return code
  }
  return ""
}

function is_subject_of_file(name,    file) {
  file = FILENAME
  gsub(/.*\/|_|\.h$/, "", file)
  return tolower(name) == file || index(opening, "/// " name " ") == 1
}

function end_group() {
  if (in_group) print "/// @}\n"
  in_group = spans_empty_lines = 0
}

# A private part ends with the first line that is indented no more than its label.
private && match($0, /[^ ]/) && RSTART <= private { private = 0 }
!private && /^ +private:/ { private = index($0, "private") }
private { next }

# The continuation of a comment at the end of a line.
trailing && /^ +\/\/ / && index($0, "//") == trailing {
  print "///< " html(substr($0, trailing + 3))
  next
}
{ trailing = 0 }

/^ *\/\/ --- / {
  end_group()
  if (!sub(/^ +\/\/ --- /, "")) next  # Only a class has groups.
  sub(/\.$/, "")
  gsub(/\. /, "; ")
  print "/// \\name " $0 "\n/// @{\n"
  in_group = NR
  next
}

/^ *\/\/( |$)/ {
  indent = index($0, "//") - 1
  lines[++count] = substr($0, indent + 4)
  next
}

# Inside the namespace, Doxygen finds the names that the comment mentions.
count && opening == "" {
  opening = take_comment()
  printf "namespace lissom {\n/// \\file\n%s\n}\n", opening
}

/^(class|struct) [A-Za-z]+;/ { count = 0; next }
/^$/ && in_group == NR - 1 { spans_empty_lines = 1 }
/^};/ || (/^$/ && !spans_empty_lines) { end_group() }
/^$/ { count = 0; described = "" }
!count && !/\/\// && /= (delete|default);$|^ +(virtual )?~|operator=\(/ { next }

{
  code = $0
  trailing = index(code, "  // ")
  if (trailing) {
    trailing += 2
    code = substr(code, 1, trailing - 1)
  }
  gsub(/\/\*|\*\//, "", code)  # Shows the names of unused parameters.
  name = declared(code)
  if (code ~ /^(class|struct) / && is_subject_of_file(name)) printf "%s///\n", opening
  if (count) {
    printf "%s", take_comment()
    described = name
  } else if (name != "" && match(code, /[^ ]/) == indent + 1) {
    if (name != described) described = ""
    else if (!trailing) print "/// \\details See the overload above."
  }
  if (trailing && code ~ /^(#|}  )/) trailing = 0
  print code (trailing ? "///< " html(substr($0, trailing + 3)) : "")
}
