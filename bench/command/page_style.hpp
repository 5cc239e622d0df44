#pragma once

namespace bowline::tools {

// The page up to the first body element. Colours follow the system theme; each peer has one colour throughout.
inline constexpr const char* kPageHead = R"(<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>Bowline: measured</title><style>
:root{color-scheme:light dark;--paper:#fff;--ink:#1d232b;--quiet:#68727f;--line:#dfe3e8;--soft:#f5f7f9;--warn:#8a5a00;
--engine:#0a63c4;--raw:#7b8490;--p0:#b3452e;--p1:#a87408;--p2:#2b8064;--p3:#7d56ad;--p4:#4f7a1f;--p5:#b03a78;--p6:#1d232b}
@media(prefers-color-scheme:dark){:root{--paper:#14181d;--ink:#e3e7ec;--quiet:#98a2ae;--line:#303740;--soft:#1c2127;
--warn:#e0b050;--engine:#62aefc;--raw:#9aa4b0;--p0:#ef8a72;--p1:#dfb04c;--p2:#67c4a2;--p3:#b99ae2;--p4:#a3cc6c;
--p5:#ea86b6;--p6:#e3e7ec}}
*{box-sizing:border-box}body{font:15px/1.55 system-ui,"Segoe UI",Roboto,"DejaVu Sans",sans-serif;max-width:76rem;
margin:0 auto;padding:2.5rem 1.5rem 4rem;color:var(--ink);background:var(--paper)}
h1{font-size:1.7rem;margin:0 0 .3rem;letter-spacing:-.01em}h2{font-size:1.25rem;margin:3rem 0 .4rem;padding-top:1rem;
border-top:1px solid var(--line)}h3{font-size:1rem;margin:1.6rem 0 .3rem}p{margin:.4rem 0 1rem;max-width:56rem}
.quiet,small{color:var(--quiet)}.cards{display:grid;grid-template-columns:repeat(auto-fit,minmax(13.5rem,1fr));gap:1rem;
margin:1.6rem 0}.card{background:var(--soft);border-radius:8px;padding:.9rem 1.1rem}.card b{display:block;
font-size:1.65rem;line-height:1.3;font-weight:600;font-variant-numeric:tabular-nums}.card span{color:var(--quiet);
font-size:.86rem;display:block}.plots{display:grid;grid-template-columns:repeat(auto-fill,minmax(27rem,1fr));
gap:1rem 2.5rem}figure{margin:.6rem 0;min-width:0}figcaption{font-weight:600;margin-bottom:.3rem}
svg{width:100%;height:auto;display:block}svg text{font-size:12px;fill:var(--ink)}svg text.quiet,svg tspan.quiet{
fill:var(--quiet)}.grid{stroke:var(--line)}polyline{fill:none;stroke:currentColor;stroke-width:1.6}circle,rect{
fill:currentColor}svg text.name{fill:currentColor}.c-engine{color:var(--engine)}.c-engine polyline{stroke-width:2.8}
.c-raw{color:var(--raw)}.c-raw polyline{stroke-dasharray:5 4}.c-0{color:var(--p0)}.c-1{color:var(--p1)}.c-2{
color:var(--p2)}.c-3{color:var(--p3)}.c-4{color:var(--p4)}.c-5{color:var(--p5)}.c-6{color:var(--p6)}
text.c-engine{font-weight:600}
table{border-collapse:collapse;margin:.6rem 0 1.2rem;font-size:.9rem}td,th{padding:.3rem 1rem .3rem 0;
border-bottom:1px solid var(--line);text-align:left;vertical-align:top;font-weight:400}thead th{color:var(--quiet)}
.n{text-align:right;font-variant-numeric:tabular-nums;white-space:nowrap}.wide{overflow-x:auto}
.warnings{border-left:3px solid var(--warn);padding:.1rem 0 .1rem 1rem;margin:1.2rem 0}.warnings summary{color:var(--warn);
font-weight:600;cursor:pointer}.warnings ul{margin:.4rem 0;padding-left:1.1rem}
</style></head><body>
)";

}  // namespace bowline::tools
