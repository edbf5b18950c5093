// How the system served over time: what wholerun.js draws between the faults and the lanes. Values
// are shares of a track's height.

const [levels, decade, fastest] = [100, 20, 1e5] // of latency: all, those of a decade, and nanoseconds of the lowest
const columns = 8                                // of a slice, in which latencies are counted
const atOnce = 50_000                            // operations that are counted while the view moves
const points = document.createElement("canvas")  // latencies, stretched to the view
let seen, settling                               // seen is what measure has counted

// Each track has lines with a name and a colour, and marks of its height.
const tracks = [
	{name: "latency", height: 100, lines: [["p50", "p50"], ["p99", "p99"]], marks: () => [["0.1 ms", 0], ["1 ms", .2], ["10 ms", .4], ["0.1 s", .6], ["1 s", .8]]},
	{name: "ops/s", height: 54, lines: [["ok", "ok"], ["failed", "failed"], ["unknown", "unknown"]], marks: () => [["0", 0], [Math.round(seen.most).toLocaleString("en"), 1]]},
	{name: "availability", height: 54, lines: [["all", "ink"], ["majority", "ok"], ["minority", "unknown"]], marks: () => [["0 %", 0], ["100 %", 1]]},
	{name: "staleness", height: 54, lines: [], marks: () => [["1 ms", 0], ["0.1 s", .4], ["10 s", .8]]},
]

// measure counts what is in view: by outcome and latency in each column, by side and whether it was
// answered in each slice. While the view moves, too many are counted only once it rests.
function measure() {
	if (seen?.from === view.from && seen.to === view.to) return
	clearTimeout(settling)
	const inView = list => [firstIn(list, run.invoke, view.from), firstIn(list, run.invoke, view.to)]
	const count = lists().map(inView).reduce((sum, [from, to]) => sum + to - from, 0)
	if (count > atOnce && seen && !seen.rests) {
		settling = setTimeout(() => { seen.rests = true; redraw() }, 100)
		return
	}
	const slices = Math.max(1, Math.floor((width - gutter) / (2 * columns))), each = shownLength() / (slices * columns), start = compress(view.from)
	const cells = [info, ok, fail].map(() => new Uint32Array(slices * columns * levels)), sides = new Uint32Array(slices * 8)
	const timed = new Uint32Array(slices * levels) // without polls for events, which wait on purpose
	for (const lane of run.lanes) {
		lane.shown.forEach((list, outcome) => {
			const counts = cells[outcome], [from, to] = inView(list)
			for (let at = from; at < to; at++) {
				const i = list[at], column = Math.floor((compress(run.invoke[i]) - start) / each)
				counts[column * levels + run.level[i]]++
				if (outcome === ok && kindOf(i) !== "watch-events") timed[Math.floor(column / columns) * levels + run.level[i]]++
				sides[Math.floor(column / columns) * 8 + (run.sort[i] & 3) * 2 + isAnswered(i)]++
			}
		})
	}
	seen = {from: view.from, to: view.to, each: each * columns, slices, cells, timed}
	summarize(sides)
	drawPoints()
}

// sliceStart returns the time at which a slice begins. Those in a compressed wait are longer than the others.
const sliceStart = slice => expand(compress(seen.from) + slice * seen.each)
const perSecond = (outcome, slice) => seen.counts[outcome][slice] / (sliceStart(slice + 1) - sliceStart(slice)) * 1e9

// summarize gives each track its lines: of each slice a value, or undefined where nothing tells it.
function summarize(sides) {
	const all = Array.from({length: seen.slices}, (_, i) => i)
	const within = (outcome, slice) => seen.cells[outcome].subarray(slice * columns * levels, (slice + 1) * columns * levels)
	seen.counts = [info, ok, fail].map(outcome => all.map(slice => within(outcome, slice).reduce((sum, n) => sum + n, 0)))
	seen.most = Math.max(1e9 / seen.each, ...[info, ok, fail].flatMap(outcome => all.map(slice => perSecond(outcome, slice))))
	const rate = outcome => all.map(slice => perSecond(outcome, slice) / seen.most)
	const quantile = share => all.map(slice => {
		const counts = seen.timed.subarray(slice * levels, (slice + 1) * levels)
		let left = counts.reduce((sum, n) => sum + n, 0) * share, level = 0
		if (!left) return
		while (level < levels - 1 && (left -= counts[level]) > 0) level++
		return (level + .5) / levels
	})
	const answered = of => all.map(slice => {
		const sum = yes => of.reduce((sum, side) => sum + sides[slice * 8 + side * 2 + yes], 0)
		return sum(0) + sum(1) ? sum(1) / (sum(0) + sum(1)) : undefined
	})
	seen.values = [[quantile(.5), quantile(.99)], [rate(ok), rate(fail), rate(info)], [answered([0, 1, 2, 3]), answered([majority]), answered([minority])], []]
}

function drawPoints() {
	const pen = points.getContext("2d")
	points.width = seen.slices * columns
	points.height = levels / 2
	for (const [outcome, colour] of [[ok, "ok"], [fail, "failed"], [info, "unknown"]]) {
		const counts = seen.cells[outcome]
		pen.fillStyle = paint(colour)
		for (let at = 0; at < counts.length; at += 2) { // two levels are a point
			const n = counts[at] + counts[at + 1]
			if (!n) continue
			pen.globalAlpha = Math.min(1, .4 + Math.log10(n) / 4)
			pen.fillRect(Math.floor(at / levels), (levels - 2 - at % levels) / 2, 1, 1)
		}
	}
}

function drawTrack(track, i) {
	const place = share => track.y + track.height * (1 - share)
	pen.fillStyle = paint("rule")
	for (const [, share] of track.marks()) pen.fillRect(gutter, place(share), width, 1)
	if (track.name === "latency") {
		pen.imageSmoothingEnabled = false
		pen.drawImage(points, x(seen.from), track.y, x(seen.to) - x(seen.from), track.height)
	}
	if (track.name === "staleness") {
		pen.fillStyle = paint("bad-edge")
		for (const {at_ns: at, age_ns: age} of run.stale) pen.fillRect(x(at) - 1, place(Math.min(1, Math.max(0, Math.log10(age / 1e6) / 5))) - 1, 3, 3)
	}
	pen.lineWidth = 1.5
	track.lines.forEach(([, colour], line) => {
		pen.strokeStyle = paint(colour)
		pen.setLineDash(dashes[line])
		drawSteps(seen.values[i][line], place)
	})
	pen.setLineDash([])
}

const dashes = [[], [5, 2], [2, 2]]

// drawSteps draws a level a slice, for a slice is a stretch and not a point.
function drawSteps(values, place) {
	pen.beginPath()
	values.forEach((value, i) => {
		if (value === undefined) return
		const from = x(sliceStart(i))
		if (values[i - 1] === undefined) pen.moveTo(from, place(value))
		else pen.lineTo(from, place(value))
		pen.lineTo(x(sliceStart(i + 1)), place(value))
	})
	pen.stroke()
}

// nameTrack writes beside a track what its lines and marks are.
function nameTrack({name, y, height, lines, marks}, track) {
	write(name, 4, y + 6, "ink")
	pen.lineWidth = 2
	lines.forEach(([line, colour], i) => {
		if (seen.values[track][i].every(value => value === undefined)) return
		pen.strokeStyle = paint(colour)
		pen.setLineDash(dashes[i])
		pen.beginPath()
		pen.moveTo(4, y + 20 + 12 * i)
		pen.lineTo(15, y + 20 + 12 * i)
		pen.stroke()
		write(line, 19, y + 20 + 12 * i, "faint")
	})
	pen.setLineDash([])
	const [at, align] = gutter < 100 ? [gutter + 3, "left"] : [gutter - 6, "right"] // where there is room
	pen.strokeStyle = paint("paper") // keeps marks and curves apart
	pen.lineWidth = 4
	for (const [label, share] of marks()) {
		const middle = y + Math.min(height - 5, Math.max(6, height * (1 - share)))
		pen.textAlign = align
		pen.strokeText(label, at, middle)
		write(label, at, middle, "faint", align)
	}
}

// figures tells how the system served at a place among the tracks; undefined if it is elsewhere.
function figures({offsetX, offsetY}) {
	const slice = Math.floor((compress(timeAt(offsetX)) - compress(seen.from)) / seen.each), [[p50, p99], , answered] = seen.values
	if (offsetX < gutter || !(slice in p50) || !tracks.some(({y, height}) => offsetY >= y && offsetY < y + height)) return
	const rate = outcome => Math.round(perSecond(outcome, slice)).toLocaleString("en")
	const took = level => level === undefined ? "–" : Number((fastest / 1e6 * 10 ** (level * levels / decade)).toPrecision(2)) + " ms"
	const [all, more, less] = answered.map(shares => shares[slice] === undefined ? "–" : Math.floor(shares[slice] * 100) + " %")
	return `${seconds(sliceStart(slice))} – ${seconds(sliceStart(slice + 1))}: ${rate(ok)} ok, ${rate(fail)} failed and ${rate(info)} unknown per second; ` +
		`latency p50 ${took(p50[slice])}, p99 ${took(p99[slice])}; availability ${all} (majority side ${more}, minority side ${less})`
}

