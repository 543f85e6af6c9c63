const interval = 5000;
async function refresh() {
  const stale = document.getElementById('stale');
  try {
    const response = await fetch(location.href, {signal: AbortSignal.timeout(interval)});
    if (!response.ok) throw new Error(response.statusText);
    const page = new DOMParser().parseFromString(await response.text(), 'text/html');
    document.title = page.title;
    for (const part of page.querySelectorAll('.live')) {
      const shown = document.getElementById(part.id);
      if (shown && shown.innerHTML !== part.innerHTML)
        shown.replaceChildren(...part.childNodes);
    }
    stale.hidden = true;
  } catch {
    stale.hidden = false;
    document.title = 'reghad is unreachable';
  }
  setTimeout(refresh, interval);
}
setTimeout(refresh, interval);
