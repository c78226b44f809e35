// The operator's colors. Any color is accepted, so what must be read is derived from it, with WCAG 2's contrast.
import type { Settings } from "./settings.js";

type Rgb = number[];

const CONTRAST_MIN = 4.5;
const BLACK = [0, 0, 0],
  WHITE = [255, 255, 255];

function rgbOf(color: string): Rgb {
  const digits = color.length === 4 ? color.replace(/\w/g, "$&$&") : color;
  return [1, 3, 5].map((at) => parseInt(digits.slice(at, at + 2), 16));
}

function luminance(color: Rgb): number {
  const [r = 0, g = 0, b = 0] = color.map((c) => (c <= 10 ? c / 255 / 12.92 : ((c / 255 + 0.055) / 1.055) ** 2.4));
  return 0.2126 * r + 0.7152 * g + 0.0722 * b;
}

function contrast(one: Rgb, other: Rgb): number {
  const ratio = (luminance(one) + 0.05) / (luminance(other) + 0.05);
  return Math.max(ratio, 1 / ratio);
}

const inkOn = (back: Rgb): Rgb => (contrast(WHITE, back) >= CONTRAST_MIN ? WHITE : BLACK);

/** The color, mixed with as much black or white as it takes to be read on `back`. */
function readableOn(back: Rgb, color: Rgb): Rgb {
  for (let part = 0; ; part += 1 / 32) {
    const mixed = color.map((c, i) => Math.round(c + (inkOn(back)[i]! - c) * part));
    if (part >= 1 || contrast(mixed, back) >= CONTRAST_MIN) return mixed;
  }
}

/** Buttons get the color itself. The page's policy allows this way of styling, but no style element. */
export function applyColors({ color, darkColor }: Settings): void {
  const dark = matchMedia("(prefers-color-scheme: dark)"),
    { style } = document.documentElement;
  function apply(): void {
    const chosen = (dark.matches && darkColor) || color;
    style.cssText = "";
    if (!chosen) return;
    // Of the backgrounds, this one has the least contrast with any text.
    const well = rgbOf(getComputedStyle(document.documentElement).getPropertyValue("--well").trim()),
      brand = rgbOf(chosen);
    for (const [name, rgb] of Object.entries({ brand, "on-brand": inkOn(brand), accent: readableOn(well, brand) }))
      style.setProperty(`--${name}`, `rgb(${rgb.join()})`);
  }
  dark.addEventListener("change", apply);
  apply();
}
