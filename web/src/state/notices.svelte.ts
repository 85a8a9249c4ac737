// Toast notifications, which disappear automatically.

class Notices {
  text = $state('');
  #timer = 0;

  show(text: string): void {
    this.text = text;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => (this.text = ''), 6000);
  }
}

export const notices = new Notices();
