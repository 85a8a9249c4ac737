// Virtual scrolling: computes which rows of a long list to render. All rows have the same height.

/** Browsers cannot render elements that are tens of millions of pixels high. Taller lists are
 * capped at this height and scroll proportionally faster. */
const heightMax = 16_000_000;
/** Margin in pixels at the window's edges, where toolbars may cover a row. */
const edge = 96;
/** Extra rows rendered above and below the viewport, for keyboard focus and fast scrolling. */
const spare = 8;

export class Viewport {
  #length: () => number;
  #height: number;
  #scrolled = $state(0);
  #seen = $state(innerHeight);

  constructor(length: () => number, height: number) {
    this.#length = length;
    this.#height = height;
  }

  get #full(): number {
    return this.#length() * this.#height;
  }
  /** Height of the list element in pixels. */
  get height(): number {
    return Math.min(this.#full, heightMax);
  }
  /** Content pixels per scrolled pixel. Greater than 1 if the height is capped. */
  get #pace(): number {
    const isUncapped = this.#full === this.height;
    return isUncapped ? 1 : (this.#full - this.#seen) / (this.height - this.#seen);
  }
  get first(): number {
    return Math.max(0, Math.floor((this.#scrolled * this.#pace) / this.#height) - spare);
  }
  get end(): number {
    return this.first + Math.ceil(this.#seen / this.#height) + 2 * spare;
  }
  /** Offset of the first rendered row from the top of the list, in pixels. */
  get top(): number {
    return Math.max(0, this.#scrolled * (1 - this.#pace) + this.first * this.#height);
  }
  /** Updates the visible range. Call after every scroll or resize. */
  update(list: HTMLElement): void {
    const above = Math.max(0, -list.getBoundingClientRect().top);
    this.#seen = innerHeight;
    this.#scrolled = Math.min(above, Math.max(0, this.height - this.#seen));
  }

  /** Scrolls the list's container just far enough to show the row. */
  reveal(list: HTMLElement, row: number): void {
    this.update(list);
    const begin = Math.max(0, list.getBoundingClientRect().top);
    const place = begin + row * this.#height - this.#scrolled * this.#pace;
    const last = this.#seen - edge - this.#height;
    const distance = Math.min(0, place - edge) + Math.max(0, place - last);
    if (distance === 0) return;
    let scroller = list.parentElement;
    while (scroller && !/auto|scroll/.test(getComputedStyle(scroller).overflowY)) {
      scroller = scroller.parentElement;
    }
    // Content above the list is not scaled, so scroll fully up for the first rows.
    const isAtBegin = distance < 0 && row * this.#height < this.#seen / 2;
    const by = isAtBegin ? -heightMax : distance / this.#pace;
    (scroller ?? document.documentElement).scrollBy(0, by);
  }
}
