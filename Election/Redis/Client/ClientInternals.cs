using System.Net;
using System.Reflection;
using System.Runtime.CompilerServices;
using StackExchange.Redis;

namespace AspireElection.Stores.Redis;

/// <summary>
/// Reads a multiplexer's live options, slot map and Sentinel connection, which StackExchange.Redis does not expose.
/// They are unavailable if the application wraps the multiplexer, or if a later client version renames the members.
/// </summary>
internal static class ClientInternals
{
    private const string SelectionStrategy = "StackExchange.Redis.ServerSelectionStrategy, StackExchange.Redis";
    private const string ServerEndPoint = "StackExchange.Redis.ServerEndPoint, StackExchange.Redis";

    /// <summary>An unsafe accessor cannot return a field whose type is inaccessible.</summary>
    private static readonly FieldInfo? SlotMap =
        Type.GetType(SelectionStrategy)?.GetField("map", BindingFlags.Instance | BindingFlags.NonPublic);

    private static readonly FieldInfo? SentinelConnection =
        typeof(ConnectionMultiplexer).GetField("sentinelConnection", BindingFlags.Instance | BindingFlags.NonPublic);

    /// <summary>Whether this version has the member that <see cref="Sentinels"/> reads.</summary>
    public static bool CanReadSentinels => SentinelConnection?.FieldType == typeof(ConnectionMultiplexer);

    /// <summary>The options instance that the client reads while it runs; null if it is inaccessible.</summary>
    public static ConfigurationOptions? LiveOptions(this IConnectionMultiplexer connection) =>
        Read(connection, static client => RawConfig(client));

    /// <summary>The client's connection to the Sentinels; null unless it connected with a service name.</summary>
    public static ConnectionMultiplexer? Sentinels(this IConnectionMultiplexer connection) =>
        Read(connection, static client => SentinelConnection?.GetValue(client) as ConnectionMultiplexer);

    /// <summary>Whether the client uses Sentinel, but its connection to the Sentinels is inaccessible.</summary>
    public static bool HidesSentinels(this IConnectionMultiplexer connection) =>
        connection.Sentinels() is null && connection.CopyOptions().ServiceName is { Length: > 0 };

    /// <summary>Whether this version lacks a member for the options or the slot map.</summary>
    public static bool LacksMembers(this ConnectionMultiplexer client)
    {
        try
        {
            if (SlotOwners(client)?.FirstOrDefault(owner => owner is not null) is { } server)
                _ = EndPointOf(server);

            _ = RawConfig(client);
            return SlotMap is not { FieldType.IsArray: true };
        }
        catch (Exception exception) when (IsInaccessible(exception))
        {
            return true;
        }
    }

    /// <summary>
    /// The cluster node to which the client routes a key; null if there is no cluster or the map is inaccessible. The
    /// public <c>GetServer</c> returns an arbitrary node while that one is disconnected.
    /// </summary>
    public static EndPoint? SlotOwner(this IConnectionMultiplexer connection, RedisKey key) =>
        Read(connection, client =>
        {
            var owner = SlotOwners(client)?.ElementAtOrDefault(client.GetHashSlot(key));
            return owner is null ? null : EndPointOf(owner);
        });

    /// <summary>
    /// A copy of the client's options. If it has to be parsed from the connection string, it lacks callbacks.
    /// </summary>
    public static ConfigurationOptions CopyOptions(this IConnectionMultiplexer connection)
    {
        if (connection.LiveOptions() is { } options)
            return options.Clone();
        return string.IsNullOrWhiteSpace(connection.Configuration)
            ? new ConfigurationOptions()
            : ConfigurationOptions.Parse(connection.Configuration, ignoreUnknown: true);
    }

    private static object?[]? SlotOwners(ConnectionMultiplexer client) =>
        SlotMap?.GetValue(Strategy(client)) as object?[];

    private static T? Read<T>(IConnectionMultiplexer connection, Func<ConnectionMultiplexer, T?> member)
        where T : class
    {
        try
        {
            return connection is ConnectionMultiplexer client ? member(client) : null;
        }
        catch (Exception exception) when (IsInaccessible(exception))
        {
            return null;
        }
    }

    private static bool IsInaccessible(Exception exception) =>
        exception is MissingMemberException or TypeLoadException or InvalidCastException;

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_ServerSelectionStrategy")]
    [return: UnsafeAccessorType(SelectionStrategy)]
    private static extern object Strategy(ConnectionMultiplexer client);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_EndPoint")]
    private static extern EndPoint EndPointOf([UnsafeAccessorType(ServerEndPoint)] object server);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_RawConfig")]
    private static extern ConfigurationOptions RawConfig(ConnectionMultiplexer client);
}
