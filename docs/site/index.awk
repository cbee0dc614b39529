# Reads the finished pages and prints what search.js looks through: one entry for each
# page, section and member, with its address, the title of its page, its own title and its
# text. Titles and text remain HTML, without tags.

function quoted(text) {
  gsub(/<\/(td|th|li|p|div)>/, " ", text)
  gsub(/<[^>]*>|&#9670;/, "", text)
  gsub(/&#160;|&nbsp;|[ \t]+/, " ", text)
  gsub(/^ +| +$/, "", text)
  gsub(/[\\"]/, "\\\\&", text)
  return "\"" text "\""
}

function end_entry() {
  if (address != "" && text !~ /See the overload above/) {
    print "[" quoted(address) "," quoted(page) "," quoted(title) "," quoted(text) "],"
  }
  address = text = ""
}

function begin_entry(anchor, heading) {
  end_entry()
  address = FILENAME anchor
  sub(/.*\//, "", address)
  title = heading
}

function id_in(line) {
  match(line, / id="[^"]*/)
  return "#" substr(line, RSTART + 5, RLENGTH - 5)
}

BEGIN { print "var searchEntries = [" }
END { print "];" }

/<div class="title">/ {
  page = $0
  gsub(/.*<div class="title">| (Class|Struct|File|Namespace) Reference.*/, "", page)
  begin_entry("", page)
  next
}

# The tables of contents repeat what has an entry of its own.
/<div class="toc">|<table class="memberdecls">/ { in_contents = 1 }
in_contents { in_contents = !/^<\/div>$|^<\/table>/; next }

/<h[1-6]><a class="anchor"/ {
  anchor = id_in($0)
  getline heading
  begin_entry(anchor, heading)
  next
}

/^<a id="[^"]*" name="[^"]*"><\/a>$/ { anchor = id_in($0) }
/<h2 class="memtitle">/ {
  sub(/<span class="overload">.*/, "")
  begin_entry(anchor, $0)
  in_declaration = 1
}
/<div class="memdoc">/ { in_declaration = 0 }
/<h2 class="groupheader">/ || in_declaration { next }

/The documentation for this [a-z]+ was generated|<!-- contents -->/ { end_entry() }
{ text = text " " $0 }
