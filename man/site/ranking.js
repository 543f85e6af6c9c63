// SPDX-License-Identifier: GPL-2.0-or-later
// Sphinx scores a page by its best word alone. Prefer the page whose title, such as a task's name, has most of the words.
Scorer.score = ([, title, , , score]) => {
  const stemmer = new Stemmer();
  const stems = (text) => splitQuery(text.toLowerCase()).map((word) => stemmer.stemWord(word));
  const query = stems(new URLSearchParams(location.search).get("q")).filter((word) => !stopwords.includes(word));
  return score + 100 * query.filter((word) => stems(title).includes(word)).length;
};
