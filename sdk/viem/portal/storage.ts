/** A list in the browser's storage, as it was before `change`. Only its last `most` items are kept. */
export function storedList<T>(name: string, most: number, change?: (items: T[]) => T[]): T[] {
  try {
    const stored = JSON.parse(localStorage.getItem(name) ?? "[]") as T[];
    if (change) localStorage.setItem(name, JSON.stringify(change(stored).slice(-most)));
    return stored;
  } catch {
    return []; // the browser refuses storage
  }
}
