# What header.awk and page.awk share.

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

# Returns the name that the page of a Markdown file has in the site, without ".html".
function page_name(path) {
  if (path == "README.md") return "index"
  sub(/\.md$/, "", path)
  gsub(/[^A-Za-z0-9]/, "-", path)
  return tolower(path)
}
