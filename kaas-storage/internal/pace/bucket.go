package pace

import "time"

// Bucket is the token bucket behind all rate limits of the engine. Unlike that of x/time/rate, it
// admits a request larger than the burst, as a debt, and can earn tokens from other things than
// time. The zero value is full at its first Refill, because its last refill lies far in the past.
// Its owner serializes access.
type Bucket struct {
	tokens float64
	at     time.Time // of the last refill
}

// EmptyBucket returns a bucket that begins to fill now.
func EmptyBucket() Bucket { return Bucket{at: time.Now()} }

// Refill adds the tokens for the time since the last call, and returns the balance. That is at most
// burst, and negative for a debt.
func (b *Bucket) Refill(perSecond, burst float64) float64 {
	now := time.Now()
	b.tokens = min(b.tokens+perSecond*now.Sub(b.at).Seconds(), burst)
	b.at = now
	return b.tokens
}

// Earn adds tokens. The next Refill cuts the balance down to the burst.
func (b *Bucket) Earn(tokens float64) { b.tokens += tokens }

// Spend takes tokens, even if the bucket has fewer.
func (b *Bucket) Spend(tokens float64) { b.tokens -= tokens }
