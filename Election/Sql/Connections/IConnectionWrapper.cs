using System.Data.Common;

namespace AspireElection.Stores.Sql;

/// <summary>A connection that opens one of a driver's connections.</summary>
internal interface IConnectionWrapper
{
    /// <summary>The class of the driver's connections.</summary>
    Type DriverType { get; }

    /// <summary>The driver's connection from an attempt to open it until it is closed, and otherwise null.</summary>
    DbConnection? DriverConnection { get; }
}
