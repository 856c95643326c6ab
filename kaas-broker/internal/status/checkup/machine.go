package checkup

import (
	"os"
	"runtime"
	"runtime/metrics"
	"strings"

	"github.com/kaas-rs/kaas/kaas-broker/internal/adminapi"
	"github.com/kaas-rs/kaas/kaas-broker/internal/base/limits"
)

func machine() adminapi.Machine {
	bootID, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // only Linux has it
	memory := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(memory)
	return adminapi.Machine{
		Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH, BootID: strings.TrimSpace(string(bootID)),
		CPUs: runtime.NumCPU(), CPULimit: limits.CgroupCPUs(),
		MemoryLimit: limits.Memory(), MemoryUsed: int64(memory[0].Value.Uint64() - memory[1].Value.Uint64()),
	}
}
