using System.Runtime.InteropServices;
using static ShardedKv.Storage.RocksDb.RocksNative;

namespace ShardedKv.Storage.RocksDb;

internal enum OptionsUse
{
    Database,
    NewDatabase,

    /// <summary>A table file for the top level, where every read looks into it.</summary>
    FlushFile,

    /// <summary>A table file of a bulk load or of sorted runs, which goes to the last level.</summary>
    BulkFile,
}

/// <summary>How a store's database is tuned.</summary>
internal static unsafe class RocksOptions
{
    /// <summary>So many flushes are merged into the first level at once. Each further one saves rewriting, and costs
    /// every read a look into one more bloom filter.</summary>
    public const int FlushesPerCompaction = 16;

    /// <summary>With so many flushes that are not merged yet, the next one waits.</summary>
    public const int UnmergedFlushesMax = 3 * FlushesPerCompaction;

    /// <summary>The largest size of the first level, which a compaction of flushes rewrites as a whole.</summary>
    public const long FirstLevelBytesMax = 256L << 20;

    /// <summary>Table files that one store keeps open. A larger store opens the others when it reads them.</summary>
    public const int OpenFilesMax = 1_000;

    /// <summary>Databases that a node opens beyond this number are tuned to take little memory.</summary>
    public const int RoomyDatabasesMax = 64;

    public const int Levels = 9;

    public const long TableFileBytes = 32L << 20;

    /// <summary>With more shards in the cluster, a file for each of them would be too many small files.</summary>
    public const int CutShardsMax = 256;

    // The key space, the mark of a shard's data, the keyspace and the shard.
    private const int ShardKeyBytes = 10;

    /// <summary>RocksDB rewrites a new file of the last level once more, to drop what only a snapshot needed. Done at
    /// once, that would double the work of a shard's move. <see cref="Reclaimer"/> does not wait for it.</summary>
    private const int LastLevelRewriteSeconds = 3_600;

    // Above every level that RocksDB logs at. Its errors reach the node's log through the calls that fail.
    private const int LogsNothing = 6;

    // A table file in which half of this many neighboring rows are deletions is compacted early, for the sake of scans.
    private const int DeletionsWindow = 32 * 1024;

    // Each database holds two write buffers of up to 64 KiB, which are half of an idle one's memory. Smaller ones cost
    // its compactions more system calls, so they are only for a node that has many databases.
    private const string OneOfMany = "writable_file_max_buffer_size=4096; table_cache_numshardbits=0;";

    // While samples show that the data does not compress, the other blocks are written without trying. That is
    // slow to notice a change, so it is only for long runs of neighboring rows.
    private const string OfBulk = "compression_opts={auto_skip=true};";

    // It only saves time, and another package may have brought an earlier library that does not know it.
    private static readonly Lazy<string> OfBulkIfKnown = new(() => RefusalOf(OfBulk) is null ? OfBulk : "");

    private static readonly string Database = $"""
        max_open_files={OpenFilesMax}; max_file_opening_threads=1; skip_stats_update_on_db_open=true;
        max_background_jobs={Math.Clamp(Environment.ProcessorCount, 3, 16)};
        allow_fallocate=false; manifest_preallocation_size=0; max_manifest_file_size=1048576; bytes_per_sync=1048576;
        stats_dump_period_sec=0; stats_persist_period_sec=0; table_cache_numshardbits=2;
        write_buffer_size=8388608; arena_block_size=4096; compression=kLZ4Compression;
        level_compaction_dynamic_level_bytes=true; num_levels={Levels}; max_bytes_for_level_multiplier=4;
        max_bytes_for_level_base={FirstLevelBytesMax}; level0_file_num_compaction_trigger={FlushesPerCompaction};
        level0_slowdown_writes_trigger=100000; level0_stop_writes_trigger=100000;
        soft_pending_compaction_bytes_limit=0; hard_pending_compaction_bytes_limit=0;
        target_file_size_base={TableFileBytes}; max_compaction_bytes={4 * TableFileBytes};
        enable_blob_files=true; min_blob_size={RocksRows.LargeBytesMin + 8}; blob_file_size={TableFileBytes};
        blob_compression_type=kLZ4Compression; bottommost_file_compaction_delay={LastLevelRewriteSeconds};
        """;

    // Indexes and filters are in the cache too, so that memory does not grow with the data. The format version is
    // fixed, so that a newer library does not write what the previous release cannot read.
    private const string Tables = """
        format_version=6; block_size=4096; cache_index_and_filter_blocks=true;
        metadata_cache_options={top_level_index_pinning=kAll; partition_pinning=kFlushedAndSimilar;
        unpartitioned_pinning=kFlushedAndSimilar};
        """;

    // A read loads only the part of a large file's index and filter that it needs.
    private const string OfLevels = "filter_policy=bloomfilter:10; index_type=kTwoLevelIndexSearch; partition_filters=true;";

    // Every read looks into all files of flushes. They are faster to search without parts, and their filters' false
    // positives add up, so those are made rarer.
    private const string OfFlushes = "filter_policy=bloomfilter:16;";

    /// <param name="cutsAtShards">No compaction puts rows of two shards into one file. That leaves a gap in the last
    /// level for a shard that arrives later.</param>
    /// <returns>Native options, which the caller destroys.</returns>
    public static nint Create(
        string path, nint cache, OptionsUse use, bool cutsAtShards = false, bool isOneOfMany = false)
    {
        var (defaults, options) = (rocksdb_options_create(), rocksdb_options_create());
        var tables = rocksdb_block_based_options_create();
        rocksdb_block_based_options_set_block_cache(tables, cache);
        rocksdb_options_set_block_based_table_factory(defaults, tables);
        rocksdb_block_based_options_destroy(tables);

        var error = nint.Zero;
        var text = TextOf(use, isOneOfMany) + (use == OptionsUse.BulkFile ? OfBulkIfKnown.Value : "");
        rocksdb_get_options_from_string(defaults, text, options, ref error);
        rocksdb_options_destroy(defaults);
        if (error != 0)
        {
            rocksdb_options_destroy(options);
            RocksFailures.ThrowIfSet(path, error);
        }

        var logger = rocksdb_logger_create_callback_logger(LogsNothing, &Discard, 0);
        rocksdb_options_set_info_log(options, logger);
        rocksdb_logger_destroy(logger);

        // The database computes the checksum of a file when it ingests it, so the file's writer need not.
        if (use is OptionsUse.Database or OptionsUse.NewDatabase)
        {
            var checksums = rocksdb_file_checksum_gen_crc32c_factory_create();
            rocksdb_options_set_file_checksum_gen_factory(options, checksums);
            rocksdb_file_checksum_gen_factory_destroy(checksums);
        }

        if (cutsAtShards)
        {
            var cuts = rocksdb_sst_partitioner_fixed_prefix_factory_create(ShardKeyBytes);
            rocksdb_options_set_sst_partitioner_factory(options, cuts);
            rocksdb_sst_partitioner_factory_destroy(cuts);
        }

        // A bulk file has no deletions.
        if (use != OptionsUse.BulkFile)
        {
            rocksdb_options_add_compact_on_deletion_collector_factory_del_ratio(
                options, DeletionsWindow, DeletionsWindow / 2, 0);
        }

        return options;
    }

    /// <summary>What the loaded library says about the options that the store needs. Null if it knows them all.</summary>
    public static string? Refusal() =>
        Enum.GetValues<OptionsUse>().Select(use => RefusalOf(TextOf(use, isOneOfMany: true))).OfType<string>()
            .FirstOrDefault();

    private static string TextOf(OptionsUse use, bool isOneOfMany) =>
        ($"{Database}create_if_missing={(use == OptionsUse.NewDatabase ? "true" : "false")};"
            + (isOneOfMany ? OneOfMany : "")
            + $"block_based_table_factory={{{Tables}{(use == OptionsUse.FlushFile ? OfFlushes : OfLevels)}}};")
        .ReplaceLineEndings(" ");

    private static string? RefusalOf(string text)
    {
        var (defaults, options, error) = (rocksdb_options_create(), rocksdb_options_create(), nint.Zero);
        rocksdb_get_options_from_string(defaults, text, options, ref error);
        var refusal = Marshal.PtrToStringUTF8(error);
        rocksdb_free(error);
        rocksdb_options_destroy(options);
        rocksdb_options_destroy(defaults);
        return refusal;
    }

    [UnmanagedCallersOnly]
    private static void Discard(nint state, uint level, byte* text, nuint length)
    {
    }
}
