#!/usr/bin/env bash
# Builds the manual and the references into one site, which needs no server and no network.
# `./dev docs` installs Sphinx and runs this. A warning of Doxygen or Sphinx, or a dead link,
# makes it fail.
#
#   Markdown, contents.rst ------------------+
#   include/lissom -- header.awk -- Doxygen -+- Sphinx (conf.py) -- build/docs
#   src/python/lissom -- python.rst ---------+
set -euo pipefail
shopt -s globstar nullglob
cd "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.."
export LC_ALL=C.UTF-8 PYTHONDONTWRITEBYTECODE=1

here=docs/site
site=build/docs
export WORK=build/docs-input VERSION
VERSION=$(sed -nE 's/^#define LISSOM_VERSION_(MAJOR|MINOR|PATCH) //p' include/lissom/version.h |
  paste -s -d .)

rm -rf $site $WORK
mkdir -p $WORK/reference
cp --parents -- *.md {benchmarks,cmake,db,docs,examples,include,src,table,tests,util}/**/*.md $WORK
mv $WORK/README.md $WORK/index.md
printf '\n~~~{eval-rst}\n%s\n~~~\n' "$(<$here/contents.rst)" >>$WORK/index.md
cp $here/{folders,headers,python}.rst $WORK/reference
doxygen $here/Doxyfile

python3 -m sphinx -q -W --keep-going -c $here -d $WORK/.doctrees $WORK $site
python3 $here/check_links.py $site
