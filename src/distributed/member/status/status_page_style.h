// The style sheet of the status page. In a narrow window each row of the table
// of servers becomes a card.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_STATUS_STATUS_PAGE_STYLE_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_STATUS_STATUS_PAGE_STYLE_H_

namespace lissom {

inline constexpr char kStatusPageStyle[] = R"css(
:root { color-scheme: light dark; --page: #f4f5f7; --card: #fff; --ink: #1b2129;
  --dim: #59636f; --line: #dde1e6; --good: #1a7f55; --busy: #2563c9;
  --warn: #a55f00; --bad: #c62a32; --own: #59636f; }
@media (prefers-color-scheme: dark) {
  :root { --page: #11151a; --card: #1a2028; --ink: #e5e9ee; --dim: #9aa5b1;
    --line: #2f3843; --good: #4cc38f; --busy: #6ea8ff; --warn: #f0b04a;
    --bad: #ff7078; --own: #c3ccd6; }
}
* { box-sizing: border-box; }
body { max-width: 72rem; margin: 0 auto; padding: 1.25rem 1rem 2rem;
  background: var(--page); color: var(--ink); overflow-wrap: anywhere;
  font: 15px/1.45 system-ui, sans-serif; font-variant-numeric: tabular-nums; }
header { display: flex; flex-wrap: wrap; align-items: center; gap: .3rem .8rem; }
h1 { margin: 0; font-size: 1.5rem; }
h1 span { font-weight: 400; }
h2 { margin: 0 0 .6rem; font-size: 1.05rem; }
p { margin: .4rem 0; }
header p { flex-basis: 100%; margin: 0; }
.dim, th, dt, footer { color: var(--dim); }
footer { margin-top: 1rem; font-size: .85rem; }
.good { --tone: var(--good); } .busy { --tone: var(--busy); }
.warn { --tone: var(--warn); } .bad { --tone: var(--bad); }
.idle { --tone: var(--dim); } .own { --tone: var(--own); }
.badge { display: inline-block; padding: 0 .55em; border: 1px solid;
  border-radius: 1em; color: var(--tone); font-size: .85rem; font-weight: 600;
  white-space: nowrap; }
header .badge { font-size: 1rem; }
section, dl > div { padding: .9rem 1rem; border: 1px solid var(--line);
  border-radius: 8px; background: var(--card); }
section { margin-top: .75rem; }
dl { display: flex; flex-wrap: wrap; gap: .75rem; margin: 1rem 0 0; }
dl > div { flex: 1 1 8.5rem; }
dd { margin: 0; color: var(--dim); font-size: .85rem; }
dd b { display: block; color: var(--tone, var(--ink)); font-size: 1.6rem;
  font-weight: 600; }
.alarm { margin: .6rem 0; padding-left: .75rem; border-left: 3px solid var(--bad); }
.alarm p { margin: 0; }
summary { color: var(--busy); cursor: pointer; }
.pair { display: grid; gap: 0 .75rem; grid-template-columns: 3fr 2fr; }
.ring { display: flex; flex-wrap: wrap; align-items: center; gap: 1rem 1.5rem; }
.ring svg { width: 15rem; max-width: 100%; }
.ring > div { flex: 1 1 12rem; }
.ring circle { fill: none; stroke: var(--tone); }
.ring text { fill: var(--ink); text-anchor: middle; }
ul { margin: 0; padding: 0; list-style: none; }
li { display: flex; align-items: center; gap: .5rem; padding: .15rem 0; }
li i { flex: none; width: .8rem; height: .8rem; border-radius: 2px;
  background: var(--tone); }
li b { margin-left: auto; white-space: nowrap; }
table { width: 100%; border-collapse: collapse; }
th, td { padding: .35rem .75rem .35rem 0; text-align: left; }
th { position: sticky; top: 0; background: var(--card); font-size: .85rem;
  font-weight: 500; overflow-wrap: normal; }
td { border-top: 1px solid var(--line); }
.number { white-space: nowrap; }
.meter { display: flex; align-items: center; gap: .5rem; white-space: nowrap; }
.meter i { flex: none; width: 3.5rem; height: .4rem; border-radius: .2rem;
  background: linear-gradient(to right, var(--tone) var(--part), var(--line) 0); }
@media (max-width: 60rem) {
  .pair { grid-template-columns: 100%; }
  .ring { justify-content: center; }
  #servers thead { display: none; }
  #servers table, #servers tbody { display: block; }
  #servers tr { display: grid; grid-template-columns: 2fr 3fr 2fr 2fr;
    gap: .1rem .5rem; padding: .6rem 0; border-top: 1px solid var(--line); }
  #servers td { padding: 0; border: 0; }
  #servers td:nth-child(-n + 2) { grid-column: span 2; }
  #servers td:nth-child(2) { justify-self: end; }
  #servers td:nth-child(3), #servers td:nth-child(4) { grid-column: span 4; }
  .meter { flex-direction: column-reverse; align-items: stretch; gap: 0; }
  .meter i { width: auto; }
  #servers td:empty { display: none; }
  #servers td[data-label]::before { content: attr(data-label); display: block;
    color: var(--dim); font-size: .8rem; }
  #servers td:first-child::before { content: "Server "; }
}
)css";

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_STATUS_STATUS_PAGE_STYLE_H_
