package secrets

import (
	"errors"
	"io"
	"os"
)

// MaskFile works on blocks, which overlap so that each secret lies within one.
const (
	blockSize    = 256 << 10
	blockOverlap = 4 * maxLength // Escaping lengthens a secret.
)

// MaskFile overwrites the Set's secrets in a file with asterisks. Offsets into the file remain valid.
func (s *Set) MaskFile(file *os.File) error {
	replacer := s.current()
	if replacer == nil {
		return nil
	}
	block := make([]byte, blockSize)
	for offset := int64(0); ; offset += blockSize - blockOverlap {
		n, err := file.ReadAt(block, offset)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		text := string(block[:n])
		masked := replacer.Replace(text)
		if masked != text {
			if _, err := file.WriteAt([]byte(masked), offset); err != nil {
				return err
			}
		}
		if n < blockSize {
			return nil
		}
	}
}
