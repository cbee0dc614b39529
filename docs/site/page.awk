# Turns the HTML that cmark-gfm has made of a Markdown file into a page for Doxygen, whose
# own Markdown differs from GitHub's. It needs text.awk.
#
# `path` names the Markdown file. The paths of the other files that it links to are
# appended to the file `linked`, so that build.sh can copy them into the site.

# Returns the path from the root of the sources for a link of this page.
function from_root(link,    folder) {
  folder = path
  sub(/[^\/]*$/, "", folder)
  link = folder link
  while (sub(/[^\/.]+\/\.\.\//, "", link)) continue
  sub(/\/$/, "", link)
  return link
}

function exists(file,    line, found) {
  found = (getline line < file) > 0
  close(file)
  return found
}

# Returns the address in the site for a link that works on GitHub.
function address(link,    parts, file) {
  if (link ~ /^[a-z]+:/) return link
  split(link, parts, "#")
  file = parts[1] == "" ? path : from_root(parts[1])
  if (exists(file "/README.md")) file = file "/README.md"
  if (file ~ /\.md$/) {
    return page_name(file) ".html" (parts[2] == "" ? "" : "#" label(file, parts[2]))
  }
  if (file ~ /^include\/.*\.h$/) {
    gsub(/.*\/|\.h$/, "", file)
    gsub(/_/, "__", file)
    return file "_8h.html"
  }
  print file >>linked
  return "source/" file (file ~ /\.(svg|png)$/ ? "" : ".txt")
}

# Doxygen wants the anchors of all pages to differ.
function label(file, anchor) { return page_name(file) "_" anchor }

# Returns the anchor that GitHub gives to the next heading of this page.
function next_anchor(title,    earlier) {
  title = tolower(title)
  gsub(/&[a-z]+;|[^a-z0-9 _-]/, "", title)
  gsub(/ /, "-", title)
  earlier = headings[title]++
  return title (earlier ? "-" earlier : "")
}

# Doxygen makes a link of each word that is a name of the API, unless it begins with "%".
function without_links(text) {
  gsub(/[A-Z][A-Za-z0-9_:]*|https?:/, "%&", text)
  return text
}

# Rewrites the links of a line, and escapes its text. Only code refers to the API.
function convert(line,    out, text, tag) {
  while (line != "") {
    if (!match(line, /<[^>]*>/)) RSTART = length(line) + 1
    text = without_commands(substr(line, 1, RSTART - 1))
    tag = substr(line, RSTART, RLENGTH)
    line = tag == "" ? "" : substr(line, RSTART + RLENGTH)
    if (tag != "</code>" || in_link || text ~ / |:\/\//) text = without_links(text)
    if (tag ~ /^<\/?a[ >]/) in_link = tag != "</a>"
    if (match(tag, /(href|src)="[^"]*/)) {
      sub(/="[^"]*/, "=\"" address(attribute(substr(tag, RSTART, RLENGTH))), tag)
    }
    if (tag ~ /^<img/) tag = "\\htmlonly " tag " \\endhtmlonly"
    out = out text tag
  }
  return out
}

function attribute(text) { return substr(text, index(text, "\"") + 1) }

BEGIN {
  split("page section subsection subsubsection paragraph paragraph", commands)
  print "namespace lissom {\n/**"
}
END { print "*/\n}" }

# A block of code or a drawing goes into the page as it is.
/^<pre/ {
  print "\\htmlonly[block]"
  sub(/^<pre[^>]*><code[^>]*>/, "<pre class=\"fragment\"><code>")
  in_block = 1
}
in_block {
  gsub(/\*/, "\\&#42;")
  gsub(/\\/, "\\&#92;")
  gsub(/@/, "\\&#64;")
  in_block = !/<\/pre>/
  print $0 (in_block ? "" : "\n\\endhtmlonly")
  next
}

/^<h[1-6]>/ {
  level = substr($0, 3, 1)
  gsub(/<[^>]*>/, "")
  anchor = label(path, next_anchor($0))
  if (level > 1) {
    print "\\" commands[level], anchor, $0
  } else {
    print (path == "README.md" ? "\\mainpage" : "\\page " page_name(path)), $0
    print "\\anchor " anchor "\n\\tableofcontents"
  }
  next
}

!/^<\/?t(head|body)>$/ { print convert($0) }
