// The check runs without the modules that the JavaScript files use, so these have no types.
declare module '*'
declare const __dirname: string, console: any, process: any, require: any, setTimeout: any
declare const clearInterval: any, setInterval: any
