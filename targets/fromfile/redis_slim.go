//go:build rashomon_slim && !rashomon_redis

package fromfile

import (
	"context"
	"io"

	"github.com/rashomon-io/rashomon/internal/build/slim"
)

type redisClient = io.Closer

func (*asker) askRedis(context.Context, string, *step, *reply) error {
	return broken(slim.Redis.Missing())
}
