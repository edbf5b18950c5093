// Draws the whole run over time: faults, how the system served, and each operation on the lane of
// its client. What is packed into the page, and how, says wholerun.go.

const [info, ok, fail] = [0, 1, 2]          // outcomes
const [majority, minority] = [1, 2]         // sides of a partition
const leastSpan = 1000                      // nanoseconds that are shown at least

const section = document.getElementById("whole-run"), logs = document.getElementById("logs")
const canvas = section.querySelector("canvas"), pen = canvas.getContext("2d")
const filters = section.querySelector("form"), pointed = section.querySelector("[role=status]")
const run = await readRun()
const view = {from: 0, to: run.end}
let words = {logs: []}                      // what is not needed to draw: texts of operations and logs
let witness = [], told, moment              // told is the operation of which pointed tells
let width, gutter, rows, paints = {}, drawing = false

// --- What is packed

async function unpack(id) {
	const text = document.getElementById(id).textContent
	const packed = Uint8Array.fromBase64?.(text) ?? Uint8Array.from(atob(text), letter => letter.charCodeAt(0))
	const plain = new Blob([packed]).stream().pipeThrough(new DecompressionStream("gzip"))
	const bytes = new Uint8Array(await new Response(plain).arrayBuffer()), end = 4 + new DataView(bytes.buffer).getUint32(0, true)
	return [JSON.parse(new TextDecoder().decode(bytes.subarray(4, end))), bytes.subarray(end)]
}

async function readRun() {
	const [run, bytes] = await unpack("whole-run-data")
	const count = run.lanes.reduce((sum, lane) => sum + lane.operations, 0), all = Uint32Array.from({length: count}, (_, i) => i)
	let at = 0, next = 0
	const [invoke, complete, process, sort, key, error] = run.columns.map((length, i) =>
		varints(bytes.subarray(at, at += length), i < 2 ? new Float64Array(count) : new Uint32Array(count)))
	for (const lane of run.lanes) {
		lane.all = all.subarray(next, next += lane.operations)
		lane.end = next
		for (let i = lane.all[0] + 1; i < next; i++) invoke[i] += invoke[i - 1]
	}
	const level = new Uint8Array(count)
	for (let i = 0; i < count; i++) { // complete has what they took
		level[i] = Math.min(levels - 1, Math.max(0, Math.log10(complete[i] / fastest) * decade))
		complete[i] += invoke[i]
	}
	return Object.assign(run, {count, invoke, complete, process, sort, key, error, level, fine: run.errors.indexOf("")})
}

function varints(bytes, values) {
	for (let i = 0, n = 0, value = 0, factor = 1; i < bytes.length; i++) {
		value += (bytes[i] & 127) * factor
		if (bytes[i] > 127) {
			factor *= 128
		} else {
			values[n++] = value
			value = 0
			factor = 1
		}
	}
	return values
}

async function readWords() {
	const [head, text] = await unpack("whole-run-words"), lines = new Uint32Array(run.count + 1)
	for (let i = 0; i < run.count; i++) lines[i + 1] = text.indexOf(10, lines[i]) + 1
	return {logs: head.logs ?? [], text, lines}
}

const outcomeOf = i => (run.sort[i] >> 2) % 3
const kindOf = i => run.kinds[Math.floor(run.sort[i] / 12)]
const latency = i => run.complete[i] - run.invoke[i]
const isAnswered = i => outcomeOf(i) === ok || outcomeOf(i) === fail && run.error[i] === run.fine
const seconds = time => (time / 1e9).toFixed(6) + " s"

function call(i) {
	if (!words.text) return kindOf(i)
	const [given, answer] = new TextDecoder().decode(words.text.subarray(words.lines[i], words.lines[i + 1] - 1)).split("\t")
	return `${kindOf(i)}(${[run.keys[run.key[i]], given].filter(Boolean).join(", ")})${answer}`
}

function describe(i) {
	const lane = run.lanes.find(lane => i < lane.end), node = run.nodes[lane.node], error = run.errors[run.error[i]]
	const end = outcomeOf(i) === info ? "?" : `${seconds(run.complete[i])} (${latency(i) / 1e6} ms)`
	return `p${run.process[i]}${node && " on " + node}: ${call(i)}, ${["unknown", "ok", "failed"][outcomeOf(i)]}${error && ": " + error}, ${seconds(run.invoke[i])} – ${end}`
}

// --- Which operations are shown

// firstIn returns the first place from which on the list's operations have a time of at least that.
function firstIn(list, times, time, from = 0) {
	let to = from, step = 1
	while (to < list.length && times[list[to]] < time) {
		from = to + 1
		to += step
		step *= 2
	}
	to = Math.min(to, list.length)
	while (from < to) {
		const middle = (from + to) >> 1
		if (times[list[middle]] < time) from = middle + 1
		else to = middle
	}
	return from
}

// holding marks the operations in whose values the word is.
function holding(word) {
	const marks = new Uint8Array(run.count), part = /[\p{L}\p{N}_-]/u
	const flat = new TextDecoder("latin1") // a letter a byte, so that places are the same
	const text = words.flat ??= flat.decode(words.text)
	word = flat.decode(new TextEncoder().encode(word))
	for (let at = text.indexOf(word), i = 0; at >= 0; at = text.indexOf(word, at + 1)) {
		if (part.test(text[at - 1] ?? "") || part.test(text[at + word.length] ?? "")) continue
		let to = run.count
		while (i + 1 < to) { // the last line that begins before
			const middle = (i + to) >> 1
			if (words.lines[middle] <= at) i = middle
			else to = middle
		}
		marks[i] = 1
	}
	return marks
}

const lists = () => run.lanes.flatMap(lane => lane.shown)

// choose gives each lane three lists of the operations that the filters leave, by outcome.
function choose() {
	const asked = Object.fromEntries([...new FormData(filters)].map(([name, value]) => [name, value.trim()]))
	const marks = asked.value && words.text && holding(asked.value), errors = asked.error && run.errors.map(text => text.includes(asked.error))
	const wanted = [asked.info, asked.ok, asked.fail], process = asked.process && Number(asked.process)
	const leaves = i => (!marks || marks[i]) && (!errors || errors[run.error[i]]) && (!asked.key || run.keys[run.key[i]] === asked.key) &&
		(!asked.kind || kindOf(i) === asked.kind) && (process === "" || run.process[i] === process)
	run.chosen = 0
	for (const lane of run.lanes) {
		const shown = wanted.map(() => new Uint32Array(lane.operations)), counts = [0, 0, 0]
		const from = asked.node && run.nodes[lane.node] !== asked.node ? lane.end : lane.end - lane.operations
		for (let i = from; i < lane.end; i++) {
			const outcome = outcomeOf(i)
			if (wanted[outcome] && leaves(i)) shown[outcome][counts[outcome]++] = i
		}
		lane.shown = shown.map((list, outcome) => list.subarray(0, counts[outcome]))
		run.chosen += counts[0] + counts[1] + counts[2]
	}
	told = seen = undefined
	tellLogs()
	redraw()
}

// --- Drawing

// compress returns where a time is on an axis on which the long waits are shorter, and expand is its inverse.
function compress(time) {
	let place = time
	for (const {from, to, drawn} of run.waits) place -= Math.min(1, Math.max(0, (time - from) / (to - from))) * (to - from - drawn)
	return place
}

function expand(place) {
	let time = place
	for (const {from, to, drawn} of run.waits) time += Math.min(1, Math.max(0, (place - compress(from)) / drawn)) * (to - from - drawn)
	return time
}

const shownLength = () => compress(view.to) - compress(view.from)
const x = time => gutter + (compress(time) - compress(view.from)) / shownLength() * (width - gutter)
const timeAt = x => expand(compress(view.from) + (x - gutter) / (width - gutter) * shownLength())
const paint = name => paints[name] ??= getComputedStyle(section).getPropertyValue("--" + name)

// widthNow is never less than the names need, also of a page that is not shown.
const widthNow = () => Math.max(200, canvas.clientWidth)

// arrange decides where everything is, from top to bottom.
function arrange() {
	width = widthNow()
	gutter = width < 600 ? 84 : 110
	rows = {faults: new Map(run.families.map((family, i) => [family, 38 + 16 * i])), lanes: [], nodes: []}
	let y = 44 + 16 * run.families.length
	if (run.leaders.length) {
		rows.leaders = y - 6
		y += 16
	}
	for (const track of tracks) {
		track.y = y
		y += track.height + 10
	}
	const height = Math.min(18, Math.max(5, Math.floor(420 / run.lanes.length)), 12000 / run.lanes.length) // a canvas has its bounds
	run.lanes.forEach((lane, i) => {
		if (!i || lane.node !== run.lanes[i - 1].node) {
			rows.nodes.push({node: run.nodes[lane.node], y: y + 4})
			y += 20
		}
		rows.lanes.push({lane, y, height})
		y += height
	})
	canvas.style.height = y + 4 + "px"
	canvas.width = width * devicePixelRatio
	canvas.height = (y + 4) * devicePixelRatio
	rows.bottom = y
	seen = undefined
}

// redraw draws once, however often it is called until then.
function redraw() {
	if (drawing) return
	drawing = true
	requestAnimationFrame(draw)
}

function draw() {
	drawing = false
	measure()
	pen.setTransform(devicePixelRatio, 0, 0, devicePixelRatio, 0, 0)
	pen.clearRect(0, 0, width, rows.bottom + 4)
	pen.font = "11px system-ui, sans-serif"
	pen.textBaseline = "middle"
	drawNames()
	pen.save()
	pen.beginPath()
	pen.rect(gutter, 0, width, rows.bottom + 4)
	pen.clip()
	drawTime()
	drawFaults()
	drawStates()
	drawLeaders()
	tracks.forEach(drawTrack)
	for (const row of rows.lanes) drawLane(row)
	for (const i of witness) outline(i, "bad-edge")
	if (told !== undefined) outline(told, "ink")
	if (moment !== undefined) rule(moment, 0, "ink")
	pen.restore()
	tracks.forEach(nameTrack)
	filters.elements.shown.value = `${run.chosen.toLocaleString("en")} of ${run.count.toLocaleString("en")} operations, ${seconds(view.from)} – ${seconds(view.to)}`
}

function write(text, x, y, colour, align = "left") {
	pen.fillStyle = paint(colour)
	pen.textAlign = align
	pen.fillText(text, x, y)
}

function rule(time, y, colour) {
	pen.fillStyle = paint(colour)
	pen.fillRect(x(time), y, 1, rows.bottom - y)
}

const cut = (text, most) => text.length > most ? text.slice(0, most - 1) + "…" : text

function drawNames() {
	for (const [family, y] of rows.faults) write(cut(family, 15), gutter - 8, y + 8, "faint", "right")
	if (rows.leaders) write("leader", gutter - 8, rows.leaders + 8, "faint", "right")
	for (const {node, y} of rows.nodes) write(cut([node || "clients", run.roles?.[node]].filter(Boolean).join(" "), 15), 4, y + 7, "ink")
	for (const {lane, y, height} of rows.lanes) if (height >= 10) write(processes(lane), gutter - 8, y + height / 2, "faint", "right")
}

// processes names the first one that is in view on a lane, and says whether others are.
function processes({all}) {
	const seen = all.subarray(firstIn(all, run.complete, view.from), firstIn(all, run.invoke, view.to))
	if (!seen.length) return ""
	return "p" + run.process[seen[0]] + (run.process[seen[0]] === run.process[seen.at(-1)] ? "" : " …")
}

function drawTime() {
	const outside = run.waits.reduce((length, {from, to}) => length - Math.max(0, Math.min(to, view.to) - Math.max(from, view.from)), view.to - view.from)
	const least = (outside > shownLength() / 2 ? shownLength() : view.to - view.from) / (width - gutter) * 100, power = 10 ** Math.floor(Math.log10(least))
	const step = power * [1, 2, 5, 10].find(times => times * power >= least), digits = Math.max(0, -Math.floor(Math.log10(step / 1e9) + 1e-9))
	for (let time = Math.ceil(view.from / step) * step; time <= view.to; time = Math.max(time + step, Math.ceil(timeAt(x(time) + 80) / step) * step)) {
		rule(time, 16, "rule")
		const label = (time / 1e9).toFixed(digits) + " s"
		if (x(time) + 3 + pen.measureText(label).width < width) write(label, x(time) + 3, 8, "faint")
	}
	for (const {from, to} of run.waits) {
		const label = `${Math.round((to - from) / 1e9)} s wait`
		pen.fillStyle = paint("rule")
		pen.fillRect(x(from), 34, x(to) - x(from), 14)
		if (pen.measureText(label).width < x(to) - x(from)) write(label, (x(from) + x(to)) / 2, 42, "ink", "center")
	}
	run.phases.forEach((phase, i) => {
		const from = Math.max(x(phase.from), gutter), to = i + 1 < run.phases.length ? x(run.phases[i + 1].from) : width
		rule(phase.from, 20, "faint")
		if (to - from > 50) write(phase.name, from + 4, 27, "ink")
	})
}

// drawFaults shades the time of each fault, and the lanes of its nodes.
function drawFaults() {
	const next = new Map(), last = new Map() // A label ends where the next fault of its row begins.
	for (const fault of run.faults) {
		next.set(last.get(fault.lane), fault)
		last.set(fault.lane, fault)
	}
	for (const fault of run.faults) {
		const from = Math.max(x(fault.from), gutter - 2), length = Math.max(2, Math.min(x(fault.to), width) - from), y = rows.faults.get(fault.lane)
		if (x(fault.to) < gutter || from > width) continue
		const nodes = fault.nodes && fault.nodes.split(" ")
		pen.fillStyle = paint(fault.hue + "-shade")
		pen.fillRect(from, y, length, 14)
		if (fault.lane !== "the steps") {
			for (const {lane, y, height} of rows.lanes) if (!nodes || nodes.includes(run.nodes[lane.node])) pen.fillRect(from, y, length, height)
			for (const {y, height} of tracks) pen.fillRect(from, y, length, height)
		}
		pen.fillStyle = paint(fault.hue)
		pen.fillRect(from, y, length, 2)
		pen.fillRect(from, y, 2, 14)
		const short = fault.label.split(" (")[0] // the row already names the family
		const room = next.has(fault) ? Math.min(length, x(next.get(fault).from) - from) : length
		const label = [fault.label, short, short.replace(fault.lane + " ", ""), fault.nodes].find(text => pen.measureText(text).width < room - 6)
		if (label) write(label, from + 5, y + 9, "ink")
	}
}

const electionMark = "leader ▸"

// drawStates shows what nodes were in. States overlap, so each label takes the first free place above its bar.
function drawStates() {
	for (const {node, y} of rows.nodes) {
		const bars = run.states.filter(state => state.node === node && x(state.to) >= gutter && x(state.from) <= width).map(state => {
			const from = Math.max(x(state.from), gutter)
			return {state, from, to: Math.max(from + 2, Math.min(x(state.to), width))}
		})
		bars.sort((a, b) => (b.to - b.from) - (a.to - a.from))
		for (const {state, from, to} of bars) {
			pen.fillStyle = paint(state.hue)
			pen.fillRect(from, y + 12, to - from, 3)
		}
		const markLength = pen.measureText(electionMark).width
		const taken = run.leaders.filter(leader => leader.node === node).map(({at}) => ({from: x(at) - markLength, to: x(at)}))
		for (const {state, from, to} of bars.reverse()) { // A short bar has the least choice.
			const length = pen.measureText(state.label).width + 6
			const isFree = start => start >= from && start + length < to && taken.every(other => other.to <= start || start + length <= other.from)
			const start = Math.min(...[from, ...taken.map(other => other.to)].filter(isFree))
			if (start === Infinity) continue
			taken.push({from: start, to: start + length})
			write(state.label, start + 4, y + 6, "ink")
		}
	}
}

// drawLeaders shows who was the last to be elected, and marks each election at the node.
function drawLeaders() {
	run.leaders.forEach(({node, term = "", at}, i) => {
		const from = Math.max(x(at), gutter), to = i + 1 < run.leaders.length ? x(run.leaders[i + 1].at) : width
		if (to < gutter || from > width) return
		const label = [node + (term && ", term " + term), node, ""].find(text => pen.measureText(text).width < Math.min(to, width) - from - 6)
		const row = rows.nodes.find(row => row.node === node)
		pen.fillStyle = paint("faint")
		pen.fillRect(from, rows.leaders, 1, 14)
		pen.fillRect(from, rows.leaders + 13, Math.min(to, width) - from - 2, 1)
		if (label) write(label, from + 4, rows.leaders + 7, "ink")
		if (row && x(at) > gutter) write(electionMark, x(at) - 1, row.y + 6, "ink", "right")
	})
}

// drawLane tells outcomes apart by height: ok lies in the middle, fail at the bottom, and info,
// which may take effect at any later time, is as high as the lane.
function drawLane({lane, y, height}) {
	pen.fillStyle = paint("rule")
	pen.fillRect(gutter, y + height - 1, width, .5)
	for (const [outcome, colour, top, high, text] of [[ok, "ok", .15, .65, "paper"], [fail, "failed", .7, .3, "ink"], [info, "unknown-pale", 0, 1, "ink"]]) {
		pen.fillStyle = paint(colour)
		eachBar(lane.shown[outcome], (from, to, i) => {
			pen.fillRect(from, y + top * height, to - from, Math.max(1, high * height - 1))
			if (i === undefined || to - from < 60 || height < 12) return
			const fits = Math.floor((to - Math.max(from, gutter) - 6) / 6)
			if (fits > 3) write(cut(call(i), fits), Math.max(from, gutter) + 3, y + height * (outcome === fail ? .35 : top + high / 2), text)
			pen.fillStyle = paint(colour)
		})
	}
}

// eachBar calls bar for what is to be seen of the list. Operations between which there is no pixel
// are one, which is no operation's.
function eachBar(list, bar) {
	const end = firstIn(list, run.invoke, view.to)
	for (let i = firstIn(list, run.complete, view.from); i < end;) {
		const from = x(run.invoke[list[i]])
		let to = Math.max(x(run.complete[list[i]]), from + 1), next = i + 1
		while (next < end && x(run.invoke[list[next]]) < to + 1) {
			next = Math.min(end, firstIn(list, run.invoke, timeAt(to + 1), next))
			to = Math.max(to + 1, x(run.complete[list[next - 1]]))
		}
		bar(Math.max(from, gutter - 2), Math.min(to, width + 2), next === i + 1 ? list[i] : undefined)
		i = next
	}
}

function outline(i, colour) {
	const {y, height} = rows.lanes.find(({lane}) => i < lane.end)
	pen.strokeStyle = paint(colour)
	pen.lineWidth = 2
	pen.strokeRect(x(run.invoke[i]) - 1, y, Math.max(3, x(run.complete[i]) - x(run.invoke[i]) + 2), height)
}

// --- What the reader does

// showCompressed shows a part of the compressed axis.
function showCompressed(from, to) {
	const end = compress(run.end), span = Math.min(end, Math.max(leastSpan, to - from)), start = Math.min(Math.max(0, from), end - span)
	view.from = expand(start)
	view.to = expand(start + span)
	redraw()
}

function show(from, to) { showCompressed(compress(from), compress(to)) }

function zoom(factor, time = timeAt((gutter + width) / 2)) {
	const at = compress(time)
	showCompressed(at - (at - compress(view.from)) * factor, at + (compress(view.to) - at) * factor)
}

function move(share) { showCompressed(compress(view.from) + share * shownLength(), compress(view.to) + share * shownLength()) }

function tell(i) {
	told = i
	pointed.textContent = describe(i)
	redraw()
}

// turnTo makes a time the moment around which logs are shown.
function turnTo(time) {
	moment = Math.min(run.end, Math.max(0, time))
	tellLogs()
	redraw()
}

// tellLogs shows the lines around the moment, of the node that is chosen or of all.
function tellLogs() {
	logs.hidden = !words.logs.length
	if (logs.hidden || !logs.open || moment === undefined) return
	const node = filters.elements.node.value, lines = words.logs.filter(line => !node || line.node === node)
	const next = lines.findIndex(line => line.at >= moment), first = Math.max(0, (next < 0 ? lines.length : next) - 8)
	const row = (name, ...cells) => {
		const row = document.createElement("tr")
		row.className = name
		for (const cell of cells) row.insertCell().textContent = cell
		return row
	}
	logs.querySelector("output").value = seconds(moment)
	logs.querySelector("tbody").replaceChildren(...lines.slice(first, first + 24).flatMap((line, i) => [
		...line.folded ? [row("folded", "", line.node, `… ${line.folded} omitted`)] : [],
		row(first + i === next ? "next" : "", (line.at / 1e9).toFixed(3) + " s", line.node, line.text)]))
}

// step tells of the operation that was invoked next after the one told, or, by -1, before it. If
// that is out of sight, it begins at the edge.
function step(by) {
	const order = (a, b) => by * (run.invoke[a] - run.invoke[b] || a - b), edge = by > 0 ? view.from : view.to
	const inSight = i => run.invoke[i] >= view.from && run.invoke[i] <= view.to
	const follows = told !== undefined && inSight(told) ? i => order(i, told) > 0 : i => by * (run.invoke[i] - edge) >= 0
	let next
	for (const list of lists()) for (const i of list) if (follows(i) && (next === undefined || order(i, next) < 0)) next = i
	if (next === undefined) return
	if (!inSight(next)) show(run.invoke[next] - (view.to - view.from) / 2, run.invoke[next] + (view.to - view.from) / 2)
	turnTo(run.invoke[next])
	tell(next)
}

// under returns the operation at a place, or the nearest one within some pixels.
function under({offsetX, offsetY}) {
	const row = rows.lanes.find(({y, height}) => offsetY >= y && offsetY < y + height), slack = timeAt(offsetX + 4) - timeAt(offsetX)
	if (!row) return
	const time = timeAt(offsetX), distance = i => Math.max(0, run.invoke[i] - time, time - run.complete[i])
	return row.lane.shown.flatMap(list => {
		const next = firstIn(list, run.complete, time)
		return [...list.subarray(Math.max(0, next - 1), next + 1)]
	}).filter(i => distance(i) <= slack).sort((a, b) => distance(a) - distance(b))[0]
}

function listen() {
	let held
	canvas.addEventListener("pointerdown", event => {
		held = {at: event.offsetX, from: view.from, to: view.to}
		canvas.setPointerCapture(event.pointerId)
	})
	canvas.addEventListener("lostpointercapture", () => held = undefined)
	canvas.addEventListener("click", event => turnTo(timeAt(event.offsetX)))
	canvas.addEventListener("pointermove", event => {
		if (held) {
			const by = (held.at - event.offsetX) / (width - gutter) * shownLength()
			return showCompressed(compress(held.from) + by, compress(held.to) + by)
		}
		const i = under(event)
		if (i === undefined) pointed.textContent = figures(event) ?? pointed.textContent
		else if (i !== told) tell(i)
	})
	canvas.addEventListener("wheel", event => {
		if (event.ctrlKey || event.metaKey) zoom(1.002 ** event.deltaY, timeAt(event.offsetX))
		else if (event.shiftKey || Math.abs(event.deltaX) > Math.abs(event.deltaY)) move((event.deltaX || event.deltaY) / 1000)
		else return
		event.preventDefault()
	}, {passive: false})
	canvas.addEventListener("dblclick", event => zoom(1 / 4, timeAt(event.offsetX)))
	const keys = {ArrowUp: () => step(-1), ArrowDown: () => step(1), ArrowLeft: () => move(-.2), ArrowRight: () => move(.2), "+": () => zoom(1 / 2), "-": () => zoom(2), 0: () => show(0, run.end)}
	canvas.addEventListener("keydown", event => {
		if (!keys[event.key] || event.ctrlKey || event.metaKey) return
		keys[event.key]()
		event.preventDefault()
	})
	for (const button of filters.querySelectorAll("button")) button.addEventListener("click", () => keys[button.value]())
	filters.addEventListener("input", choose)
	filters.addEventListener("submit", event => event.preventDefault())
	logs.addEventListener("toggle", tellLogs)
	new ResizeObserver(() => { if (widthNow() !== width) { arrange(); draw() } }).observe(section)
	matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => { paints = {}; seen = undefined; redraw() })
}

// find has the buttons of violations show theirs: "process:invoke" of each operation.
function find() {
	const place = ([process, invoke]) => run.lanes.map(({all}) => {
		let i = all[firstIn(all, run.invoke, invoke)]
		while (run.invoke[i] === invoke && run.process[i] !== process) i++
		return run.invoke[i] === invoke ? i : undefined
	}).find(i => i !== undefined)
	for (const button of document.querySelectorAll("button.find")) {
		const its = button.value.split(" ").map(text => place(text.split(":").map(Number)))
		button.hidden = its.includes(undefined)
		button.addEventListener("click", () => {
			witness = its
			const from = Math.min(...its.map(i => run.invoke[i])), to = Math.max(...its.map(i => run.complete[i]))
			show(from - (to - from) / 8, to + (to - from) / 8)
			turnTo(run.invoke[its.at(-1)])
			tell(its.at(-1))
			canvas.focus({preventScroll: true})
			canvas.scrollIntoView({block: "end"}) // the lanes are at the bottom
		})
	}
}

for (const [name, all] of [["node", run.nodes], ["kind", run.kinds]]) {
	for (const one of all.toSorted()) if (one) filters.elements[name].add(new Option(one, one))
}
for (const [id, all] of [["keys", run.keys], ["error-texts", run.errors]]) {
	for (const one of all.slice(0, 1000)) document.getElementById(id).append(new Option(one))
}
if (!run.stale.length) tracks.pop()
section.hidden = false
arrange()
choose()
requestAnimationFrame(() => performance.mark("whole run drawn"))
find()
listen()
words = await readWords()
if (filters.elements.value.value) choose()
turnTo(run.moment)
performance.mark("whole run ready")
