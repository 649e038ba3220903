using System.Runtime.InteropServices;

namespace ShardedKv.Storage.RocksDb;

/// <summary>The functions of RocksDB's C interface that the store calls, under their own names.</summary>
/// <remarks>The native library comes from the RocksDB package. That package's own binding is not used: it generates
/// code for all 1,700 functions at its first use, which would delay every start of a node.</remarks>
internal static unsafe partial class RocksNative
{
    public const string Name = "rocksdb";

    // Deleting files
    [LibraryImport(Name)]
    public static partial nint rocksdb_create_default_env();

    [LibraryImport(Name)]
    public static partial void rocksdb_env_destroy(nint environment);

    [LibraryImport(Name)]
    public static partial nint rocksdb_sst_file_manager_create(nint environment);

    [LibraryImport(Name)]
    public static partial void rocksdb_sst_file_manager_destroy(nint manager);

    [LibraryImport(Name)]
    public static partial void rocksdb_sst_file_manager_set_max_trash_db_ratio(nint manager, double ratio);

    [LibraryImport(Name)]
    public static partial ulong rocksdb_sst_file_manager_get_total_trash_size(nint manager);

    [LibraryImport(Name)]
    public static partial void rocksdb_sst_file_manager_set_delete_rate_bytes_per_second(nint manager, long rate);

    [LibraryImport(Name)]
    public static partial void rocksdb_options_set_sst_file_manager(nint options, nint manager);

    // Options
    [LibraryImport(Name)]
    public static partial nint rocksdb_options_create();

    [LibraryImport(Name)]
    public static partial void rocksdb_options_destroy(nint options);

    [LibraryImport(Name, StringMarshalling = StringMarshalling.Utf8)]
    public static partial void rocksdb_get_options_from_string(
        nint defaults, string text, nint options, ref nint error);

    [LibraryImport(Name)]
    public static partial void rocksdb_options_set_info_log(nint options, nint logger);

    [LibraryImport(Name)]
    public static partial void rocksdb_options_set_block_based_table_factory(nint options, nint tableOptions);

    [LibraryImport(Name)]
    public static partial void rocksdb_options_set_file_checksum_gen_factory(nint options, nint factory);

    [LibraryImport(Name)]
    public static partial void rocksdb_options_add_compact_on_deletion_collector_factory_del_ratio(
        nint options, nuint window, nuint deletions, double ratio);

    [LibraryImport(Name)]
    public static partial void rocksdb_options_set_sst_partitioner_factory(nint options, nint factory);

    [LibraryImport(Name)]
    public static partial nint rocksdb_sst_partitioner_fixed_prefix_factory_create(nuint prefixBytes);

    [LibraryImport(Name)]
    public static partial void rocksdb_sst_partitioner_factory_destroy(nint factory);

    [LibraryImport(Name)]
    public static partial nint rocksdb_block_based_options_create();

    [LibraryImport(Name)]
    public static partial void rocksdb_block_based_options_destroy(nint tableOptions);

    [LibraryImport(Name)]
    public static partial void rocksdb_block_based_options_set_block_cache(nint tableOptions, nint cache);

    [LibraryImport(Name)]
    public static partial nint rocksdb_file_checksum_gen_crc32c_factory_create();

    [LibraryImport(Name)]
    public static partial void rocksdb_file_checksum_gen_factory_destroy(nint factory);

    [LibraryImport(Name)]
    public static partial nint rocksdb_logger_create_callback_logger(
        int level, delegate* unmanaged<nint, uint, byte*, nuint, void> write, nint state);

    [LibraryImport(Name)]
    public static partial void rocksdb_logger_destroy(nint logger);

    // The block cache
    [LibraryImport(Name)]
    public static partial nint rocksdb_cache_create_lru(nuint bytes);

    [LibraryImport(Name)]
    public static partial void rocksdb_cache_set_capacity(nint cache, nuint bytes);

    [LibraryImport(Name)]
    public static partial nuint rocksdb_cache_get_usage(nint cache);

    [LibraryImport(Name)]
    public static partial void rocksdb_cache_destroy(nint cache);

    // Databases
    [LibraryImport(Name, StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint rocksdb_open(nint options, string path, ref nint error);

    [LibraryImport(Name, StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint rocksdb_open_for_read_only(nint options, string path, byte failsWithWal, ref nint error);

    [LibraryImport(Name)]
    public static partial void rocksdb_close(nint database);

    [LibraryImport(Name, StringMarshalling = StringMarshalling.Utf8)]
    public static partial void rocksdb_set_options(
        nint database, int count, string[] names, string[] values, ref nint error);

    [LibraryImport(Name, StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint rocksdb_property_value(nint database, string name);

    [LibraryImport(Name)]
    public static partial void rocksdb_approximate_sizes(
        nint database, int count, byte** firsts, nuint* firstLengths, byte** ends, nuint* endLengths, ulong* sizes,
        ref nint error);

    [LibraryImport(Name)]
    public static partial void rocksdb_free(nint memory);

    // Reading
    [LibraryImport(Name)]
    public static partial nint rocksdb_create_snapshot(nint database);

    [LibraryImport(Name)]
    public static partial void rocksdb_release_snapshot(nint database, nint snapshot);

    [LibraryImport(Name)]
    public static partial nint rocksdb_readoptions_create();

    [LibraryImport(Name)]
    public static partial void rocksdb_readoptions_destroy(nint options);

    [LibraryImport(Name)]
    public static partial void rocksdb_readoptions_set_snapshot(nint options, nint snapshot);

    [LibraryImport(Name)]
    public static partial void rocksdb_readoptions_set_fill_cache(nint options, byte isOn);

    [LibraryImport(Name)]
    public static partial void rocksdb_readoptions_set_read_tier(nint options, int tier);

    [LibraryImport(Name)]
    public static partial void rocksdb_readoptions_set_max_skippable_internal_keys(nint options, ulong keys);

    [LibraryImport(Name)]
    public static partial void rocksdb_readoptions_set_iterate_lower_bound(nint options, byte* key, nuint length);

    [LibraryImport(Name)]
    public static partial void rocksdb_readoptions_set_iterate_upper_bound(nint options, byte* key, nuint length);

    [LibraryImport(Name)]
    public static partial nint rocksdb_get_pinned(
        nint database, nint options, ReadOnlySpan<byte> key, nuint length, ref nint error);

    [LibraryImport(Name)]
    public static partial void rocksdb_batched_multi_get_cf(
        nint database, nint options, nint family, nuint count, ReadOnlySpan<nint> keys, ReadOnlySpan<nuint> lengths,
        Span<nint> slices, Span<nint> errors, byte isSorted);

    [LibraryImport(Name)]
    public static partial nint rocksdb_get_default_column_family_handle(nint database);

    [LibraryImport(Name)]
    public static partial void rocksdb_column_family_handle_destroy(nint family);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial byte* rocksdb_pinnableslice_value(nint slice, out nuint length);

    [LibraryImport(Name)]
    public static partial void rocksdb_pinnableslice_destroy(nint slice);

    [LibraryImport(Name)]
    public static partial byte rocksdb_key_may_exist(
        nint database, nint options, ReadOnlySpan<byte> key, nuint length, nint value, nint valueLength, nint timestamp,
        nuint timestampLength, nint isFound);

    [LibraryImport(Name)]
    public static partial nint rocksdb_create_iterator(nint database, nint options);

    [LibraryImport(Name)]
    public static partial void rocksdb_iter_destroy(nint iterator);

    [LibraryImport(Name)]
    public static partial void rocksdb_iter_seek(nint iterator, ReadOnlySpan<byte> key, nuint length);

    [LibraryImport(Name)]
    public static partial void rocksdb_iter_seek_to_first(nint iterator);

    [LibraryImport(Name)]
    public static partial void rocksdb_iter_seek_to_last(nint iterator);

    [LibraryImport(Name)]
    public static partial void rocksdb_iter_next(nint iterator);

    [LibraryImport(Name)]
    public static partial void rocksdb_iter_prev(nint iterator);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial byte rocksdb_iter_valid(nint iterator);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial byte* rocksdb_iter_key(nint iterator, out nuint length);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial byte* rocksdb_iter_value(nint iterator, out nuint length);

    [LibraryImport(Name)]
    public static partial void rocksdb_iter_get_error(nint iterator, ref nint error);

    // The counters of the calling thread
    [LibraryImport(Name)]
    public static partial void rocksdb_set_perf_level(int level);

    [LibraryImport(Name)]
    public static partial nint rocksdb_perfcontext_create();

    [LibraryImport(Name), SuppressGCTransition]
    public static partial ulong rocksdb_perfcontext_metric(nint counters, int metric);

    [LibraryImport(Name)]
    public static partial void rocksdb_perfcontext_destroy(nint counters);

    // Writing table files
    [LibraryImport(Name)]
    public static partial nint rocksdb_envoptions_create();

    [LibraryImport(Name)]
    public static partial void rocksdb_envoptions_destroy(nint options);

    [LibraryImport(Name)]
    public static partial nint rocksdb_sstfilewriter_create(nint fileOptions, nint options);

    [LibraryImport(Name)]
    public static partial void rocksdb_sstfilewriter_destroy(nint writer);

    [LibraryImport(Name, StringMarshalling = StringMarshalling.Utf8)]
    public static partial void rocksdb_sstfilewriter_open(nint writer, string path, ref nint error);

    [LibraryImport(Name)]
    public static partial void rocksdb_sstfilewriter_put(
        nint writer, ReadOnlySpan<byte> key, nuint keyLength, ReadOnlySpan<byte> value, nuint valueLength,
        ref nint error);

    [LibraryImport(Name)]
    public static partial void rocksdb_sstfilewriter_delete(
        nint writer, ReadOnlySpan<byte> key, nuint length, ref nint error);

    [LibraryImport(Name)]
    public static partial void rocksdb_sstfilewriter_delete_range(
        nint writer, ReadOnlySpan<byte> first, nuint firstLength, ReadOnlySpan<byte> end, nuint endLength,
        ref nint error);

    [LibraryImport(Name)]
    public static partial void rocksdb_sstfilewriter_finish(nint writer, ref nint error);

    [LibraryImport(Name)]
    public static partial nint rocksdb_ingestexternalfileoptions_create();

    [LibraryImport(Name)]
    public static partial void rocksdb_ingestexternalfileoptions_destroy(nint options);

    [LibraryImport(Name)]
    public static partial void rocksdb_ingestexternalfileoptions_set_link_files(nint options, byte isOn);

    [LibraryImport(Name)]
    public static partial void rocksdb_ingestexternalfileoptions_set_fill_cache(nint options, byte isOn);

    [LibraryImport(Name)]
    public static partial void rocksdb_ingestexternalfileoptions_set_verify_checksums_before_ingest(
        nint options, byte isOn);

    [LibraryImport(Name)]
    public static partial void rocksdb_ingestexternalfileoptions_set_verify_checksums_readahead_size(
        nint options, nuint bytes);

    [LibraryImport(Name, StringMarshalling = StringMarshalling.Utf8)]
    public static partial void rocksdb_ingest_external_file(
        nint database, string[] paths, nuint count, nint options, ref nint error);

    // Compaction
    [LibraryImport(Name)]
    public static partial nint rocksdb_compactoptions_create();

    [LibraryImport(Name)]
    public static partial void rocksdb_compactoptions_destroy(nint options);

    [LibraryImport(Name)]
    public static partial void rocksdb_compactoptions_set_allow_write_stall(nint options, byte isOn);

    [LibraryImport(Name)]
    public static partial void rocksdb_compactoptions_set_bottommost_level_compaction(nint options, byte rule);

    [LibraryImport(Name)]
    public static partial void rocksdb_compactoptions_set_blob_garbage_collection_policy(nint options, int policy);

    [LibraryImport(Name)]
    public static partial void rocksdb_compactoptions_set_blob_garbage_collection_age_cutoff(
        nint options, double share);

    [LibraryImport(Name)]
    public static partial void rocksdb_compact_range_opt(
        nint database, nint options, ReadOnlySpan<byte> first, nuint firstLength, ReadOnlySpan<byte> last,
        nuint lastLength);

    [LibraryImport(Name)]
    public static partial void rocksdb_disable_manual_compaction(nint database);

    // Checkpoints
    [LibraryImport(Name)]
    public static partial nint rocksdb_checkpoint_object_create(nint database, ref nint error);

    [LibraryImport(Name, StringMarshalling = StringMarshalling.Utf8)]
    public static partial void rocksdb_checkpoint_create(
        nint checkpoints, string directory, ulong logBytesForFlush, ref nint error);

    [LibraryImport(Name)]
    public static partial void rocksdb_checkpoint_object_destroy(nint checkpoints);

    // The list of files
    [LibraryImport(Name)]
    public static partial nint rocksdb_livefiles(nint database);

    [LibraryImport(Name)]
    public static partial void rocksdb_livefiles_destroy(nint files);

    [LibraryImport(Name)]
    public static partial int rocksdb_livefiles_count(nint files);

    [LibraryImport(Name)]
    public static partial int rocksdb_livefiles_level(nint files, int index);

    [LibraryImport(Name)]
    public static partial ulong rocksdb_livefiles_largest_seqno(nint files, int index);

    [LibraryImport(Name)]
    public static partial byte* rocksdb_livefiles_smallestkey(nint files, int index, out nuint length);

    [LibraryImport(Name)]
    public static partial byte* rocksdb_livefiles_largestkey(nint files, int index, out nuint length);

    [LibraryImport(Name)]
    public static partial nint rocksdb_livefiles_storage_info_options_create();

    [LibraryImport(Name)]
    public static partial void rocksdb_livefiles_storage_info_options_destroy(nint options);

    [LibraryImport(Name)]
    public static partial void rocksdb_livefiles_storage_info_options_set_include_checksum_info(
        nint options, byte isOn);

    [LibraryImport(Name)]
    public static partial void rocksdb_livefiles_storage_info_options_set_wal_size_for_flush(nint options, ulong bytes);

    [LibraryImport(Name)]
    public static partial nint rocksdb_get_livefiles_storage_info(nint database, nint options, ref nint error);

    [LibraryImport(Name)]
    public static partial void rocksdb_livefiles_storage_info_destroy(nint files);

    [LibraryImport(Name)]
    public static partial nuint rocksdb_livefiles_storage_info_count(nint files);

    [LibraryImport(Name)]
    public static partial nint rocksdb_livefiles_storage_info_relative_filename(nint files, nuint index);

    [LibraryImport(Name)]
    public static partial ulong rocksdb_livefiles_storage_info_size(nint files, nuint index);

    [LibraryImport(Name)]
    public static partial byte* rocksdb_livefiles_storage_info_file_checksum(nint files, nuint index);

    [LibraryImport(Name)]
    public static partial nint rocksdb_livefiles_storage_info_file_checksum_func_name(nint files, nuint index);
}
