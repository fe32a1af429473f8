package raftkv.monitoring;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.lang.management.RuntimeMXBean;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Metrics of the process and its virtual machine, under the names that other programs use. */
final class ProcessMetrics {
  private static final double MILLIS = 1e3;
  private static final double NANOS = 1e9;
  private static final Pattern RESIDENT = Pattern.compile("VmRSS:\\s*([0-9]+) kB");

  private ProcessMetrics() {}

  static void addTo(PrometheusText text) {
    RuntimeMXBean runtime = ManagementFactory.getRuntimeMXBean();
    text.gauge("process_start_time_seconds", "Start time of the process, in Unix time.")
        .value(runtime.getStartTime() / MILLIS);
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
      text.counter("process_cpu_seconds_total", "CPU time of the process.")
          .value(system.getProcessCpuTime() / NANOS);
      openDescriptors(system)
          .ifPresent(
              count -> text.gauge("process_open_fds", "Open file descriptors.").value(count));
      text.gauge("process_max_fds", "Limit on open file descriptors.")
          .value(system.getMaxFileDescriptorCount());
    }
    residentBytes()
        .ifPresent(
            bytes -> text.gauge("process_resident_memory_bytes", "Resident memory.").value(bytes));
    MemoryUsage heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
    text.gauge("jvm_memory_used_bytes", "Heap in use.").value(heap.getUsed(), "area", "heap");
    text.gauge("jvm_memory_max_bytes", "Maximum heap size.").value(heap.getMax(), "area", "heap");
    text.counter("jvm_gc_collection_seconds_total", "Time spent on garbage collection.");
    for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
      text.value(collector.getCollectionTime() / MILLIS, "gc", collector.getName());
    }
    text.gauge("jvm_threads_current", "Number of live threads.")
        .value(ManagementFactory.getThreadMXBean().getThreadCount());
  }

  /** Empty if none is left: the JDK needs one to count them, and otherwise throws an error. */
  private static OptionalLong openDescriptors(UnixOperatingSystemMXBean system) {
    try {
      return OptionalLong.of(system.getOpenFileDescriptorCount());
    } catch (InternalError noDescriptor) {
      return OptionalLong.empty();
    }
  }

  /**
   * Empty on systems other than Linux, and without a free descriptor. The JVM does not report it.
   */
  private static OptionalLong residentBytes() {
    try {
      Matcher line =
          RESIDENT.matcher(
              Files.readString(Path.of("/proc/self/status"), StandardCharsets.ISO_8859_1));
      return line.find()
          ? OptionalLong.of(Long.parseLong(line.group(1)) << 10)
          : OptionalLong.empty();
    } catch (IOException unavailable) {
      return OptionalLong.empty();
    }
  }
}
