import { useEffect, useRef } from "preact/hooks";
import type uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { t } from "../text";
import { dark } from "./theme";
import { useAnswer } from "./use";

export interface Curve {
  label: string;
  /** Seconds since 1970. */
  times: number[];
  values: (number | null)[];
}

const palettes = {
  light: {
    curves: ["#4f46e5", "#0e8a7d", "#c2570c", "#be185d", "#0369a1", "#65740a"],
    text: "#566074",
    grid: "#e9ecf2",
  },
  dark: {
    curves: ["#a5b4fc", "#5eead4", "#fdba74", "#f9a8d4", "#7dd3fc", "#d9e777"],
    text: "#9aa3b5",
    grid: "#272c39",
  },
};
const byteSteps = Array.from({ length: 50 }, (_, power) => 2 ** power);

interface Props {
  title: string;
  curves: Curve[];
  format: (value: number) => string;
  height: number;
  inBytes?: boolean;
}

function optionsOf({ curves, format, height, inBytes }: Props, width: number): uPlot.Options {
  const palette = palettes[dark.peek() ? "dark" : "light"];
  const axis = { stroke: palette.text, font: "11px system-ui, sans-serif", ticks: { show: false } };
  const clock = (time: number, seconds: boolean) => new Date(time * 1000).toTimeString().slice(0, seconds ? 8 : 5);
  const latest = (values: ArrayLike<number | null | undefined> = []) =>
    Array.from(values)
      .filter((v) => typeof v === "number")
      .at(-1);
  return {
    width,
    height,
    padding: [10, 22, 0, 0],
    cursor: { y: false, drag: { x: false, y: false } },
    scales: {
      // Without a minimum, the axis of a single point would span years.
      x: {
        range: (plot) => {
          const last = plot.data[0].at(-1) ?? 0;
          return [Math.min(plot.data[0][0] ?? 0, last - 30), last];
        },
      },
      y: { range: (_, __, most) => [0, most > 0 ? most * 1.15 : 1] },
    },
    axes: [
      {
        ...axis,
        size: 24,
        space: 80,
        grid: { show: false },
        values: (_, all, __, ___, step) => all.map((time) => clock(time, step < 60)),
      },
      {
        ...axis,
        size: 62,
        space: 28,
        grid: { stroke: palette.grid, width: 1 },
        values: (_, all) => all.map(format),
        ...(inBytes ? { incrs: byteSteps } : {}),
      },
    ],
    series: [
      { label: t("time"), class: "plot-time", value: (_, time, __, at) => (at === null ? "" : clock(time, true)) },
      ...curves.map(({ label }, i): uPlot.Series => {
        const stroke = palette.curves[i % palette.curves.length] ?? "";
        return {
          label,
          stroke,
          width: 1.75,
          ...(i === 0 && curves.length < 3 ? { fill: `${stroke}1c` } : {}),
          points: { show: (plot) => plot.data[0].length < 3 },
          spanGaps: true,
          // Without a pointer over the plot, the legend tells the latest values.
          value: (plot, pointed, series, at) => {
            const value = at === null ? latest(plot.data[series]) : pointed;
            return typeof value === "number" ? format(value) : "–";
          },
        };
      }),
    ],
  };
}

/** Curves over time. Their legend is text, and so the latest values can be read out. */
export function Plot(props: Props) {
  const element = useRef<HTMLDivElement>(null);
  const Library = useAnswer(() => import("uplot"), "").value?.default;
  const curves = props.curves.filter(({ times }) => times.length);
  useEffect(() => {
    const room = element.current;
    if (!Library || !room || !curves.length) return;
    const data = Library.join(curves.map(({ times, values }) => [times, values]));
    const plot = new Library(optionsOf({ ...props, curves }, room.clientWidth), data, room);
    const observer = new ResizeObserver(
      () => plot.width !== room.clientWidth && plot.setSize({ width: room.clientWidth, height: props.height }),
    );
    observer.observe(room);
    return () => {
      observer.disconnect();
      plot.destroy();
    };
  }, [Library, dark.value, curves.map(({ label, times }) => [label, times[0], times.at(-1)]).join()]);
  return (
    <section class="panel plot">
      <h2>{props.title}</h2>
      <div ref={element} style={{ minHeight: `${props.height + 26}px` }} />
    </section>
  );
}
