#!/usr/bin/env bash
# Builds the manual and the reference of the API into one site, which needs no server and
# no network. `./dev docs` runs this. A warning of Doxygen or a dead link makes it fail.
#
#   Markdown -- cmark-gfm, page.awk --+
#                                     +-- Doxygen -- build/docs -- index.awk -- search.js
#   include/lissom -- header.awk -----+
set -euo pipefail
shopt -s globstar nullglob
cd "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.."
export LC_ALL=C.UTF-8

here=docs/site
export SITE=build/docs WORK=build/docs-input VERSION
VERSION=$(sed -nE 's/^#define LISSOM_VERSION_(MAJOR|MINOR|PATCH) //p' include/lissom/version.h |
  paste -s -d .)

# Appends a Markdown file to Doxygen's input, and prints its entry of the navigation.
add_page() {
  cmark-gfm --extension table --nobreaks "$1" |
    awk -v path="$1" -v linked="$WORK/linked" -f $here/text.awk -f $here/page.awk |
    tee -a "$WORK/pages.dox" |
    sed -nE 's/^\\page ([^ ]+) (.*)/<tab type="user" url="@ref \1" title="\2"\/>/p'
}

# Adds all pages, and prints the navigation for layout.xml. The group without
# files is the reference.
add_pages() {
  local title patterns page tabs
  local -A added=([README.md]=yes)
  add_page README.md
  while IFS=: read -r title patterns; do
    tabs=
    [[ -n $patterns ]] || tabs='<tab type="classlist" title="Classes" intro=" "/>
      <tab type="filelist" title="Headers" intro=" "/>
      <tab type="user" url="@ref lissom" title="Functions and enums"/>'
    for page in $patterns; do
      [[ -n ${added[$page]:-} ]] || tabs+=$(add_page "$page")
      added[$page]=yes
    done
    [[ -z $tabs ]] || echo "<tab type=\"usergroup\" title=\"$title\">$tabs</tab>"
  done < <(sed -z 's/\n  / /g' $here/contents.txt | grep -v '^#')
}

# A browser shows a source file, and does not download it, if its name ends in .txt.
copy_linked_files() {
  local file
  sort -u "$WORK/linked" | while read -r file; do
    case $file in
      *.svg | *.png) install -D -m 644 "$file" "$SITE/source/$file" ;;
      *) install -D -m 644 "$file" "$SITE/source/$file.txt" ;;
    esac
  done
}

# Prints the links that lead to no file or anchor of the site, and whatever a page would
# load from the network.
bad_links() (
  cd "$SITE"
  {
    find . -type f -printf 'target %P\n'
    grep -oE ' (id|name)="[^"]+' -- *.html | sed -E 's/(.*): [a-z]+="/target \1#/'
    grep -oE ' (href|src)="[^"]+' -- *.html | grep -vE ' href="(https?|mailto|javascript):' |
      sed -E 's/^([^:]*): href="#/\1: href="\1#/; s/#$//; s/ [a-z]+="/ /'
  } | awk '$1 == "target" { targets[$2]; next } !($2 in targets)' | sort -u
)

rm -rf "$SITE" "$WORK"
mkdir -p "$SITE" "$WORK"
add_pages >"$WORK/navigation.xml"
sed "/inserts the navigation/r $WORK/navigation.xml" $here/layout.xml >"$WORK/layout.xml"
doxygen $here/Doxyfile
copy_linked_files
mapfile -t pages < <(grep -lE 'class="(textblock|memdoc)"' "$SITE"/*.html)
awk -f $here/index.awk "${pages[@]}" >"$SITE/search_entries.js"

bad=$(bad_links)
if [[ -n $bad ]]; then
  printf 'These links of %s lead nowhere, or load from the network:\n%s\n' "$SITE" "$bad" >&2
  exit 1
fi
