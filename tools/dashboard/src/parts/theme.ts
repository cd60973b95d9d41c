import { computed, effect, signal } from "@preact/signals";

const kept = "troupe-theme";
const system = matchMedia("(prefers-color-scheme: dark)");
const systemIsDark = signal(system.matches);
system.addEventListener("change", () => (systemIsDark.value = system.matches));
const chosen = signal(localStorage.getItem(kept));

export const dark = computed(() => (chosen.value ? chosen.value === "dark" : systemIsDark.value));
effect(() => void (document.documentElement.style.colorScheme = dark.value ? "dark" : "light"));

/** Who comes back to what the system says follows the system again. */
export function switchTheme(): void {
  chosen.value = dark.value !== systemIsDark.value ? null : dark.value ? "light" : "dark";
  if (chosen.value) localStorage.setItem(kept, chosen.value);
  else localStorage.removeItem(kept);
}
