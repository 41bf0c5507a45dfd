package terminal

// notWide is the output without the option -o wide.
const notWide = false
