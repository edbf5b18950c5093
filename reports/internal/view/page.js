// Adds the "Copy bug report" button and marks the current section in the navigation bar. The page
// is readable without this script.

const button = document.getElementById("copy"), report = document.getElementById("bug-report")
const label = button.textContent
let resetting

// copy reports whether it put the bug report on the clipboard. The Clipboard API is missing on plain
// HTTP and may be denied in a sandbox. The fallback copies a selection, which stays in place for a
// manual copy if that fails too.
async function copy() {
	try {
		await navigator.clipboard.writeText(report.value)
		return true
	} catch {
		const details = report.closest("details"), wasOpen = details.open, [x, y] = [scrollX, scrollY]
		details.open = true
		report.focus({preventScroll: true})
		report.select()
		if (!document.execCommand?.("copy")) {
			report.scrollIntoView({block: "center"})
			return false
		}
		details.open = wasOpen
		button.focus({preventScroll: true})
		scrollTo(x, y)
		return true
	}
}

button.addEventListener("click", async () => {
	const copied = await copy()
	button.textContent = copied ? "Copied" : "Press Ctrl+C or ⌘C"
	clearTimeout(resetting)
	resetting = setTimeout(() => button.textContent = label, copied ? 2000 : 10_000)
})
button.hidden = false

const bar = document.querySelector("nav"), links = [...bar.querySelectorAll("a")]

// markSection marks the last section that starts above the navigation bar's lower edge. The sections
// at the end of the page cannot scroll that far, so there the link that was followed wins.
function markSection() {
	const top = link => document.querySelector(link.hash).getBoundingClientRect().top
	const atEnd = scrollY + innerHeight >= document.documentElement.scrollHeight - 1
	const followed = atEnd && links.find(link => link.hash === location.hash && top(link) >= 0)
	const current = followed || links.findLast(link => top(link) <= bar.offsetHeight + 24) || links[0]
	if (current.ariaCurrent) return
	for (const link of links) link.ariaCurrent = link === current ? "true" : null
	const row = current.parentElement // scrolls sideways in a narrow window
	row.scrollLeft = current.offsetLeft - row.offsetLeft - (row.clientWidth - current.offsetWidth) / 2
}

addEventListener("scroll", markSection, {passive: true})
addEventListener("hashchange", markSection)
markSection()
