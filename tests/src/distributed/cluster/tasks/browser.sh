#!/usr/bin/env bash
# Loads the status page in Chromium: that of a real server whose rack looks like markup,
# and any saved PAGE. Names must stay text, and nothing may be wider than a telephone.
#
#   browser.sh LISSOMD [PAGE...]
#
# With LISSOM_PAGES=DIR, status_page_test saves such pages in DIR.
pages=()
for page in "${@:2}"; do pages+=("$(readlink -f -- "$page")"); done
# shellcheck source=tests/src/distributed/cluster/tasks/lib.sh
source "$(dirname -- "$0")/lib.sh"

name="<img src=x onerror=alert(1)>'\"&lt;"
start 1 --http "$host:9101" --rack "$name" --dc '</table><script>x()</script>'
await curl -fs --noproxy '*' "http://$host:9101/ready"
dom_of() {
  chromium --headless --no-sandbox --disable-gpu --user-data-dir="$PWD/profile" \
    --no-proxy-server --host-resolver-rules="MAP * ~NOTFOUND, EXCLUDE $host" \
    --allow-file-access-from-files --dump-dom "$1" 2>chromium.log
}
dom_of "http://$host:9101/" >served.html
expect "<bdi>&lt;img src=x onerror=alert(1)&gt;'\"&amp;lt;</bdi>" cat served.html

# A frame can be narrower than Chromium's window. A page from a file has no policy that
# would stop a script.
{
  for page in served.html "${pages[@]}"; do
    for width in 320 980; do echo "<iframe src='$page' width=$width></iframe>"; done
  done
  cat <<'END'
<script>
onload = () => {
  const tags = 'html head meta link title style body header main footer section h1 h2 p ' +
      'div span b i bdi dl dt dd ul li table thead tbody tr th td svg circle text details summary';
  const faults = [];
  for (const frame of document.querySelectorAll('iframe')) {
    const page = frame.contentDocument, root = page.documentElement;
    const note = fault => faults.push(`${frame.src} at ${frame.width}: ${fault}`);
    if (!page.querySelector('footer')) note('it is not complete');
    if (root.scrollWidth > root.clientWidth) note('it is too wide');
    for (const element of page.querySelectorAll('*')) {
      if (!tags.split(' ').includes(element.localName)) note(element.localName);
      if (element.parentNode.localName == 'bdi') note('a name has become markup');
      for (const name of element.getAttributeNames()) if (/^on/.test(name)) note(name);
    }
  }
  document.body.textContent = 'faults: ' + JSON.stringify(faults);
};
</script>
END
} >frames.html
expect 'faults: []' dom_of "file://$PWD/frames.html"
echo 'All is as it should be.'
