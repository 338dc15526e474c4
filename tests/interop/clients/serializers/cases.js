// Input and output of the JavaScript programs, which ../../suites/test_schema_registry.py describes.
const fs = require('fs')

// Returns the value of a case with the types of avsc, which has no logical types by default.
function native({ format, value }) {
  if (format !== 'AVRO') return value
  const total = Buffer.from(Math.round(value.total * 100).toString(16).padStart(6, '0'), 'hex')
  return { ...value, total, due: Date.parse(value.due) / 86400000, placed: Date.parse(value.placed) }
}

// Removes the classes from a value, so that it can be compared.
const plain = (value) => JSON.parse(JSON.stringify(value))

async function run(steps) {
  for (const line of fs.readFileSync(0, 'utf8').trim().split('\n')) {
    const result = await steps[process.argv[2]](JSON.parse(line)).catch((error) => ({ error: String(error.stack) }))
    console.log(JSON.stringify(result ?? {}))
  }
}

module.exports = { native, plain, run }
