package raftkv.html;

/** The style sheet of all pages. The content security policy forbids style attributes. */
final class Style {
  static final String SHEET =
      """
      :root{color-scheme:light dark;--page:#f4f5f7;--card:#fff;--line:#dde1e6;--text:#1a1f27;
        --dim:#59636f;--accent:#2159c9;--good:#16713a;--warning:#8a5700;--bad:#b8241c;
        --good-fill:#e7f6ec;--warning-fill:#fdf3d9;--bad-fill:#fdeae8}
      @media(prefers-color-scheme:dark){:root{--page:#101318;--card:#191d24;--line:#2e343e;
        --text:#e5e8ed;--dim:#9ba5b2;--accent:#7fadff;--good:#62cf8a;--warning:#f0bb4f;
        --bad:#ff8c82;--good-fill:#14271d;--warning-fill:#2c2412;--bad-fill:#331a1a}}
      .good{--tone:var(--good);--fill:var(--good-fill)}
      .warning{--tone:var(--warning);--fill:var(--warning-fill)}
      .bad{--tone:var(--bad);--fill:var(--bad-fill)}
      .neutral{--tone:var(--dim);--fill:var(--card)}

      *{box-sizing:border-box;margin:0;padding:0}
      body{font:.875rem/1.45 system-ui,sans-serif;font-variant-numeric:tabular-nums;
        color:var(--text);background:var(--page);max-width:78rem;margin:0 auto;
        padding:1rem 1.25rem 2rem;overflow-wrap:break-word}
      a{color:var(--accent)}li{list-style:none}b,h1,h2,h3{font-weight:600}
      h1{font-size:1.125rem}h1 span{font-weight:400}h2{font-size:1rem}h3{font-size:inherit}
      small{font-size:.8125rem}.dim,small,dt,th{color:var(--dim)}
      header,.spread{display:flex;flex-wrap:wrap;align-items:baseline;gap:0 .75rem}
      body>header,.spread{justify-content:space-between}
      main,.columns,.column,.charts{display:grid;gap:1rem;grid-template-columns:minmax(0,1fr)}
      main{margin-top:.75rem}section>header{margin-bottom:.4rem}
      .columns{grid-template-columns:repeat(auto-fit,minmax(min(26rem,100%),1fr))}
      .column{align-content:start}
      .card{background:var(--card);border:1px solid var(--line);border-radius:.5rem;
        padding:.75rem 1rem}
      .icon{width:1.15em;height:1.15em;flex:none;vertical-align:-.2em;fill:none;
        stroke:var(--tone);stroke-width:1.5;stroke-linecap:round;stroke-linejoin:round}
      .bar{display:block;width:100%;height:.375rem;margin:.25rem 0;border-radius:.2rem;
        background:var(--line);fill:var(--tone)}.bar.neutral{fill:var(--accent)}

      .verdict{background:var(--fill);border-color:var(--tone);border-left-width:.375rem}
      .verdict h2{font-size:1.5rem;color:var(--tone)}.verdict header p{font-size:1rem}
      .verdict li{display:flex;gap:.55rem;margin:.4rem 0 0 .3rem}
      .verdict li .icon{margin-top:.15em}.verdict small{display:inline-block}
      .tiles{display:grid;grid-template-columns:repeat(6,minmax(0,1fr));gap:1rem}
      .tiles b{font-size:1.25rem}.tiles small{display:block}

      table{width:100%;border-collapse:collapse;margin:-.35rem 0}
      th,td{text-align:left;padding:.45rem 1.25rem .45rem 0}
      th{font-size:.8125rem;font-weight:400}td{border-top:1px solid var(--line)}
      th:last-child,td:last-child{padding-right:0}.number{text-align:right;white-space:nowrap}
      .status{color:var(--tone);font-weight:600}.members td small{display:block}
      .members td{height:3.1rem}.members .bar{max-width:15rem}.leader{font-weight:600}
      .wide{overflow-x:auto}.card>p{margin-top:.5rem}.card>p:first-child{margin-top:0}
      .rows li+li{margin-top:.65rem}.elections li+li{border-top:1px solid var(--line);
        padding-top:.5rem;margin-top:.5rem}
      .counts{display:grid;grid-template-columns:repeat(auto-fit,minmax(4.75rem,1fr));gap:.4rem;
        border-top:1px solid var(--line);margin-top:.85rem;padding-top:.6rem}

      .charts{grid-template-columns:repeat(4,minmax(0,1fr))}
      .chart b{font-size:1.125rem}.chart .legend{display:flex;flex-wrap:wrap;gap:0 .9rem}
      .chart small{font-size:.75rem}.scale{margin-top:.35rem}
      .plot{display:block;width:100%;height:5rem;overflow:visible}.key{width:1rem;height:.6rem}
      .chart path{fill:none;vector-effect:non-scaling-stroke;stroke-linejoin:round}
      .chart .grid{stroke:var(--line)}.chart .marker{stroke:var(--dim);stroke-dasharray:1 3}
      .chart .solid{stroke:var(--accent);stroke-width:1.75;stroke-linecap:round}
      .chart .dashed{stroke:var(--dim);stroke-width:1.25;stroke-dasharray:4 2}
      .chart .dots{stroke-width:5}.chart .area{fill:var(--accent);opacity:.12}

      @media(max-width:64rem){.tiles{grid-template-columns:repeat(3,minmax(0,1fr))}
        .charts{grid-template-columns:repeat(2,minmax(0,1fr))}}
      @media(max-width:50rem){.members thead{position:absolute;clip-path:inset(50%);width:0;
        overflow:hidden}
        .members tbody tr{display:grid;grid-template-columns:repeat(3,minmax(0,1fr));
          gap:.35rem .75rem;padding:.6rem 0}
        .members tr+tr{border-top:1px solid var(--line)}
        .members td{border:0;padding:0;height:auto}.members .unknown{display:none}
        .members td[data-label]::before{content:attr(data-label);display:block;
          font-size:.75rem;color:var(--dim)}
        .members .double{grid-column:span 2}}
      @media(max-width:34rem){body{padding:.75rem}th,td{padding-right:.6rem}
        td:first-child{overflow-wrap:anywhere}
        .tiles{grid-template-columns:repeat(2,minmax(0,1fr));gap:.6rem}
        .charts{grid-template-columns:minmax(0,1fr);gap:.6rem}.card{padding:.65rem .75rem}}
      """;

  private Style() {}
}
