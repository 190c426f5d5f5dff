// Prepares pictures for phones, on which the text in a picture is too small if the whole picture fits.

/**
 * Puts each picture into a frame that scrolls sideways, with a switch between its full size and the width of the screen.
 * A diagram starts at its full size. A chart or screenshot starts small, because a part of it says little.
 * @param {import('vitepress').MarkdownRenderer} markdown
 */
export function framePictures(markdown) {
  /** @param {boolean} fullSize */
  const frame = (fullSize) => `<div class="picture"><label><input type="checkbox" aria-label="Full size"${fullSize ? ' checked' : ''}></label><div>`;

  markdown.core.ruler.push('frame-pictures', ({ tokens }) => {
    tokens.forEach((token, index) => {
      const [image, ...others] = token.children ?? [];
      if (token.type === 'html_block' && token.content.startsWith('<picture>')) {
        token.content = `${frame(false)}${token.content}</div></div>\n`;
      } else if (image?.type === 'image' && others.length === 0 && tokens[index - 1].type === 'paragraph_open') {
        Object.assign(tokens[index - 1], { type: 'html_block', content: frame(/\.svg$/.test(image.attrGet('src') ?? '')) });
        Object.assign(tokens[index + 1], { type: 'html_block', content: '</div></div>\n' });
      }
    });
  });
}
