// Loaded when it is needed, and of the library only this.
export { structuredPatch } from "diff";
