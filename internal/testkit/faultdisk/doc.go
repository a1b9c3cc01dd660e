// Package faultdisk gives a test a real ext4 file system that can hang and lose power. It needs
// Linux, and the right to mount a loop device.
package faultdisk
